// Package graph keeps the former import path of sched/graph working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/graph.
package graph

import "github.com/holdfast-ha/holdfast/sched/graph"

type (
	Action    = graph.Action
	Graph     = graph.Graph
	Kind      = graph.Kind
	Primitive = graph.Primitive
	Synapse   = graph.Synapse
)

const (
	Cluster              = graph.Cluster
	Infinity             = graph.Infinity
	Pseudo               = graph.Pseudo
	Resource             = graph.Resource
	TaskCancel           = graph.TaskCancel
	TaskClearFailCount   = graph.TaskClearFailCount
	TaskDelete           = graph.TaskDelete
	TaskDeleteHistory    = graph.TaskDeleteHistory
	TaskFence            = graph.TaskFence
	TaskMaintenanceNodes = graph.TaskMaintenanceNodes
	TaskNotify           = graph.TaskNotify
	TaskShutdown         = graph.TaskShutdown
)
