package api

// What a host needs for the containers of a bundle.
const (
	NeedsRuntime PrerequisiteKind = "runtime" // podman or docker
	NeedsImage   PrerequisiteKind = "image"
)
