// SPDX-License-Identifier: BSD-2-Clause
// node client.js SERVER announce|lookup|withdraw HASH [PORT], from PROTOCOL.md alone.
const [server, command, key, port = 0] = process.argv.slice(2);
const udp = require('dgram').createSocket('udp4');
const here = Buffer.alloc(18); // PORT, and a zero IP for our source address
here.writeUInt16BE(port);
const [kind, ...data] = {
	lookup: [16, Buffer.alloc(6)], // MAX and CURSOR
	announce: [18, Buffer.alloc(4), here], // TTL 0: the server's default
	withdraw: [19, here],
}[command];
data.push(Buffer.from([1, key.length / 2]), Buffer.from(key, 'hex')); // a list of one hash

// Sends a request until it is answered; then calls done(answer).
function ask(kind, data, done) {
	const txid = require('crypto').randomBytes(8);
	let wait = 500, timer;
	function send() {
		const body = Buffer.concat([txid, ...data]);
		udp.send([Buffer.from([kind, body.length >> 8, body.length]), body], 8470, server);
		timer = setTimeout(wait < 4000 ? send : () => done(), wait);
		wait *= 1.5;
	}
	udp.on('message', (answer) => {
		if (!answer.subarray(3, 11).equals(txid)) return; // a reply to another request
		clearTimeout(timer);
		if (answer[0] !== 25) return done(answer);
		// CHALLENGE: resend with the option COOKIE.
		data = [...data, Buffer.from([1, 16]), answer.subarray(11)];
		send();
	});
	send();
}

ask(kind, data, (answer) => {
	udp.close();
	if (!answer || answer[0] === 21) { // ERROR
		console.error(answer ? answer.toString('utf8', 13) : 'no answer');
		process.exitCode = 1;
	} else if (answer[0] === 20) { // DONE
		console.log('status', answer[16]);
	} else for (let p = answer.subarray(22); p.length; p = p.subarray(22)) {
		let ip = p.toString('hex', 0, 16).match(/.{4}/g).join(':');
		if (ip.startsWith('0000:0000:0000:0000:0000:ffff:'))
			ip = p.subarray(12, 16).join('.');
		console.log(ip, p.readUInt16BE(16), p.readUInt32BE(18));
	}
});
