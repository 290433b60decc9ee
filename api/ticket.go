package api

// CauseTicketExpired is the event that the DC has revoked a ticket because booth did not renew its lease.
const CauseTicketExpired EvidenceCode = "ticket-expired"
