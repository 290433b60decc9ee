package deadline

import (
	"slices"
	"time"
)

// Queue holds values in the order of their deadlines; those with the same one in the order in which they were added.
// The zero value is empty.
type Queue[T any] struct{ entries []entry[T] }

type entry[T any] struct {
	at    time.Time
	value T
}

// Add queues a value. It is fastest for a deadline that is not before the others.
func (q *Queue[T]) Add(at time.Time, value T) {
	i, _ := slices.BinarySearchFunc(q.entries, at, func(e entry[T], at time.Time) int {
		if e.at.After(at) {
			return 1
		}
		return -1
	})
	q.entries = slices.Insert(q.entries, i, entry[T]{at, value})
}

// First returns the earliest entry, after it has dropped those that are no longer valid. at is zero if none is left.
func (q *Queue[T]) First(isValid func(at time.Time, value T) bool) (at time.Time, value T) {
	for ; len(q.entries) > 0; q.entries = q.entries[1:] {
		if e := q.entries[0]; isValid(e.at, e.value) {
			return e.at, e.value
		}
		q.entries[0] = entry[T]{}
	}
	return at, value
}

// Remove deletes the first value with that deadline that matches. It is for timers that are reset so often that
// invalid entries would pile up.
func (q *Queue[T]) Remove(at time.Time, matches func(T) bool) {
	i, _ := slices.BinarySearchFunc(q.entries, at, func(e entry[T], at time.Time) int { return e.at.Compare(at) })
	for ; i < len(q.entries) && q.entries[i].at.Equal(at); i++ {
		switch {
		case !matches(q.entries[i].value):
			continue
		case i == 0:
			q.entries[0], q.entries = entry[T]{}, q.entries[1:]
		default:
			q.entries = slices.Delete(q.entries, i, i+1)
		}
		return
	}
}
