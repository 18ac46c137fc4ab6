// The two deviations of tansu 0.6 from the protocol.

package main

import (
	"encoding/binary"
	"net"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// refuseOldInitProducerID makes versions 0 to 2 of InitProducerId fail, although ApiVersions lists them.
func refuseOldInitProducerID(cluster *kfake.Cluster) {
	cluster.ControlKey(kmsg.InitProducerID.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		refusal := request.ResponseKind().(*kmsg.InitProducerIDResponse)
		refusal.ErrorCode = kerr.UnknownServerError.Code
		return refusal, nil, request.GetVersion() < 3
	})
}

// listenWithEarlyTags returns a listener whose Fetch responses have the tagged field of version 16 in versions 12 to 15.
func listenWithEarlyTags(network, address string) (net.Listener, error) {
	listener, err := net.Listen(network, address)
	return taggingListener{listener}, err
}

type taggingListener struct{ net.Listener }

func (l taggingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &taggingConn{Conn: conn}, nil
}

type taggingConn struct {
	net.Conn
	// The start of a request that has not arrived completely.
	partial []byte
	// The versions of the requests whose responses get the field, by their correlation ids.
	fetches sync.Map
}

func (c *taggingConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)
	c.partial = append(c.partial, buffer[:n]...)
	// A request begins with its size, API key, version and correlation id.
	for len(c.partial) >= 12 {
		end := 4 + int(binary.BigEndian.Uint32(c.partial))
		if end > len(c.partial) {
			break
		}
		key, version := binary.BigEndian.Uint16(c.partial[4:]), binary.BigEndian.Uint16(c.partial[6:])
		if kmsg.Key(key) == kmsg.Fetch && version >= 12 && version < 16 {
			c.fetches.Store(binary.BigEndian.Uint32(c.partial[8:]), int16(version))
		}
		c.partial = c.partial[end:]
	}
	return n, err
}

// Write relies on kfake to pass one whole response at a time.
func (c *taggingConn) Write(response []byte) (int, error) {
	version, isFetch := c.fetches.LoadAndDelete(binary.BigEndian.Uint32(response[4:]))
	if !isFetch || hasEndpoints(response, version.(int16)) {
		return c.Conn.Write(response)
	}
	// One field instead of none: tag 0, one byte, an empty array.
	tagged := append(slices.Clone(response[:len(response)-1]), 1, 0, 1, 1)
	binary.BigEndian.PutUint32(tagged, uint32(len(tagged)-4))
	if _, err := c.Conn.Write(tagged); err != nil {
		return 0, err
	}
	return len(response), nil
}

// hasEndpoints reports whether a Fetch response has the field already, which kfake sends after a leader error.
func hasEndpoints(response []byte, version int16) bool {
	// The size, the correlation id, and an empty list of tagged fields.
	const headerLen = 9
	fetch := kmsg.FetchResponse{Version: version}
	return fetch.ReadFrom(response[headerLen:]) == nil && len(fetch.Brokers) > 0
}
