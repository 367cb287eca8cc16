package corosync

import (
	"sync"

	"github.com/quorate/quorate/internal/source/clib"
)

// notifications receives the callbacks of libquorum for all connections. It is shared, because a callback is never freed.
var notifications = sync.OnceValue(newQuorumInbox)

// A quorumInbox keeps the last quorum notification of each connection, until that connection takes it.
type quorumInbox struct {
	model quorumModel // with the callbacks that fill this inbox

	mu   sync.Mutex
	last map[csHandle]quorumView
}

func newQuorumInbox() *quorumInbox {
	inbox := &quorumInbox{last: map[csHandle]quorumView{}}
	inbox.model = quorumModel{
		model:    quorumModelV1,
		onQuorum: clib.Callback(inbox.receive),
		// Without this callback, the library does not deliver the quorum notifications either.
		onNodelist: clib.Callback(func() {}),
	}
	return inbox
}

// receive is a quorum_v1_quorum_notification_fn_t, without the list of members at its end. On amd64 and arm64, the two fields of
// struct quorum_ring_id arrive like two parameters.
func (q *quorumInbox) receive(h csHandle, quorate, leaderID uint32, sequence uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.last[h] = quorumView{quorate: quorate != 0, ring: Some(Ring{LeaderID: leaderID, Sequence: sequence})}
}

func (q *quorumInbox) take(h csHandle) (view quorumView, found bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	view, found = q.last[h]
	delete(q.last, h)
	return view, found
}
