package engine

import "github.com/quorate/quorate/internal/operation"

// Tasks starts tasks of Proxmox VE and waits for them.
type Tasks = operation.Tasks

// A TaskStatus is the state of a task.
type TaskStatus = operation.TaskStatus

// A LogReader reads the log of a task. Each Read continues where the last one ended.
type LogReader = operation.LogReader

// NodeOf returns the node in the ID of a task (UPID:NODE:…), or "" if there is none.
func NodeOf(upid string) string { return operation.NodeOf(upid) }
