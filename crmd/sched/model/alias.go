// Package model keeps the former import path of sched/model working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/model.
package model

import "github.com/holdfast-ha/holdfast/sched/model"

type (
	BundleConfig   = model.BundleConfig
	CloneConfig    = model.CloneConfig
	DeferredCheck  = model.DeferredCheck
	Discovery      = model.Discovery
	Entry          = model.Entry
	GroupConfig    = model.GroupConfig
	History        = model.History
	Kind           = model.Kind
	Model          = model.Model
	Mount          = model.Mount
	MultipleActive = model.MultipleActive
	Needs          = model.Needs
	Node           = model.Node
	NodeKind       = model.NodeKind
	NodeState      = model.NodeState
	OnFail         = model.OnFail
	Op             = model.Op
	Options        = model.Options
	Placement      = model.Placement
	Port           = model.Port
	QuorumPolicy   = model.QuorumPolicy
	Replica        = model.Replica
	Request        = model.Request
	RequestKind    = model.RequestKind
	Resource       = model.Resource
	Role           = model.Role
	RscState       = model.RscState
	Set            = model.Set
	State          = model.State
	Table          = model.Table
	Ticket         = model.Ticket
	Verdict        = model.Verdict
)

const (
	AskClearFailures     = model.AskClearFailures
	AskDeleteHistory     = model.AskDeleteHistory
	AskDemote            = model.AskDemote
	AskFence             = model.AskFence
	AskRecurring         = model.AskRecurring
	AskStop              = model.AskStop
	BlockMultiple        = model.BlockMultiple
	Bundle               = model.Bundle
	Clone                = model.Clone
	DiscoverAlways       = model.DiscoverAlways
	DiscoverExclusive    = model.DiscoverExclusive
	DiscoverNever        = model.DiscoverNever
	FailBlock            = model.FailBlock
	FailDemote           = model.FailDemote
	FailFence            = model.FailFence
	FailIgnore           = model.FailIgnore
	FailMigrate          = model.FailMigrate
	FailRecover          = model.FailRecover
	FailResetRemote      = model.FailResetRemote
	FailRestartContainer = model.FailRestartContainer
	FailStandby          = model.FailStandby
	FailStop             = model.FailStop
	Group                = model.Group
	Member               = model.Member
	NeedsFencing         = model.NeedsFencing
	NeedsNothing         = model.NeedsNothing
	NeedsQuorum          = model.NeedsQuorum
	OptionalStops        = model.OptionalStops
	Ping                 = model.Ping
	PlaceBalanced        = model.PlaceBalanced
	PlaceDefault         = model.PlaceDefault
	PlaceMinimal         = model.PlaceMinimal
	PlaceUtilization     = model.PlaceUtilization
	Primitive            = model.Primitive
	Promoted             = model.Promoted
	QuorumDemote         = model.QuorumDemote
	QuorumFreeze         = model.QuorumFreeze
	QuorumIgnore         = model.QuorumIgnore
	QuorumStop           = model.QuorumStop
	QuorumSuicide        = model.QuorumSuicide
	Remote               = model.Remote
	RoleUnknown          = model.RoleUnknown
	Started              = model.Started
	StopOnly             = model.StopOnly
	StopStart            = model.StopStart
	StopUnexpected       = model.StopUnexpected
	Stopped              = model.Stopped
	Unpromoted           = model.Unpromoted
)

var (
	AddNode   = model.AddNode
	BaseName  = model.BaseName
	ParseRole = model.ParseRole
)
