// SPDX-License-Identifier: BSD-2-Clause
// go run client.go SERVER announce|lookup|withdraw HASH [PORT], from PROTOCOL.md alone.
package main

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"log"
	"net"
	"net/netip"
	"os"
	"strconv"
	"time"
)

// Sends a request until it is answered.
func ask(udp net.Conn, kind byte, data []byte) []byte {
	txid, answer, cookie := make([]byte, 8), make([]byte, 2048), ""
	rand.Read(txid)
	for wait := 500 * time.Millisecond; wait < 4*time.Second; wait += wait / 2 {
		body := string(txid) + string(data) + cookie
		head := []byte{kind, byte(len(body) >> 8), byte(len(body))}
		udp.Write(append(head, body...))
		udp.SetReadDeadline(time.Now().Add(wait))
		n, err := udp.Read(answer)
		for err == nil && string(answer[3:11]) != string(txid) {
			n, err = udp.Read(answer) // skip replies to other requests
		}
		if err == nil && answer[0] != 25 {
			return answer[:n]
		} else if err == nil { // CHALLENGE: resend with the option COOKIE
			cookie = "\x01\x10" + string(answer[11:n])
		}
	}
	log.Fatal("no answer")
	return nil
}

func main() {
	args := append(os.Args, "0")
	port, _ := strconv.Atoi(args[4])
	// PORT, and a zero IP for our source address.
	here := append([]byte{byte(port >> 8), byte(port)}, make([]byte, 16)...)
	kind := map[string]byte{"lookup": 16, "announce": 18, "withdraw": 19}[args[2]]
	data := map[string][]byte{
		"lookup":   make([]byte, 6),                  // MAX and CURSOR
		"announce": append(make([]byte, 4), here...), // TTL 0: the server's default
		"withdraw": here}[args[2]]
	hash, _ := hex.DecodeString(args[3])
	udp, err := net.Dial("udp", net.JoinHostPort(args[1], "8470"))
	if err != nil {
		log.Fatal(err)
	}
	answer := ask(udp, kind, append(append(data, 1, byte(len(hash))), hash...))
	switch answer[0] {
	case 21: // ERROR
		log.Fatal(string(answer[13:]))
	case 20: // DONE
		fmt.Println("status", answer[16])
	case 17: // PROVIDERS
		for p := answer[22:]; len(p) > 0; p = p[22:] {
			ip := netip.AddrFrom16(*(*[16]byte)(p)).Unmap()
			port := binary.BigEndian.Uint16(p[16:])
			fmt.Println(ip, port, binary.BigEndian.Uint32(p[18:]))
		}
	}
}
