/** EDNS (RFC 6891 and RFC 3225) in the cluster DNS, tested with BIND's dig and with malformed queries that dig cannot send. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import packet from 'dns-packet'
import t from 'tap'
import { findTool } from '../../../../src/base/machine/host-tools.js'
import { createNameSockets } from '../../../../src/kubernetes/node/dns/drivers/sockets.js'
import { readQuery, readResponse, writeResponse } from '../../../../src/kubernetes/node/dns/drivers/wire.js'
import { emptyResponse } from '../../../../src/kubernetes/node/dns/message.js'
import { freePorts } from '../../../support/etcd-threads.js'

t.test('dig gets correct EDNS responses', { skip: !findTool('dig') && 'dig is missing: apt-get install bind9-dnsutils' }, async (t) => {
  // freePorts() itself holds the UDP port on 127.0.0.1.
  const ip = '127.0.0.2'
  const [port] = await freePorts(1)
  const sockets = createNameSockets([])
  t.teardown(() => sockets.close())
  await sockets.serve({ ip, port }, async ({ question: { name } }) => ({
    ...emptyResponse('NOERROR'),
    answers: Array.from({ length: name === 'big' ? 99 : 1 }, (_, i) => ({ name, ttl: 5, data: { type: 'A', address: `192.0.2.${i}` } })),
  }))
  const answered = /status: NOERROR.*ANSWER: 1,/s
  const badVersion = /status: BADVERS.*QUERY: 1, ANSWER: 0,.*EDNS: version: 0,/s
  const cases = {
    '+noedns': [answered, /ADDITIONAL: 0/],
    '+edns=0': [answered, /EDNS: version: 0, flags:;/],
    '+dnssec': [answered, /EDNS: version: 0, flags: do;/],
    '+cdflag': [answered, /flags: qr rd ra cd;/],
    '+ednsflags=0x80 +ednsopt=100': [answered, /flags:; udp: 4096\n;; QUESTION/],
    '+edns=1 +noednsnegotiation': [badVersion],
    '+edns=255 +noednsnegotiation +tcp +dnssec': [badVersion, /flags: do;/],
    '+edns=1': [/BADVERS, retrying with EDNS version 0/, answered],
    '+opcode=15': [/opcode: RESERVED15, status: NOTIMP/, /EDNS: version: 0/],
    '+header-only': [/status: FORMERR/, /EDNS: version: 0/],
    '-c CH -t TXT': [/status: REFUSED.*QUERY: 1,/s, /EDNS: version: 0/],
    '-c CLASS77 -t A': [/status: REFUSED/],
    '+bufsize=512 +ignore +dnssec': [/flags: qr tc/, /EDNS: version: 0, flags: do;/],
  }
  for (const [flags, patterns] of Object.entries(cases)) {
    const args = ['-r', `@${ip}`, '-p', String(port), '+timeout=20', ...flags.split(' '), '-q', flags.includes('bufsize') ? 'big' : 'web']
    const { stdout } = await promisify(execFile)(findTool('dig'), args)
    for (const pattern of patterns) t.match(stdout, pattern, flags)
    t.notMatch(stdout, /warning|mismatch|malformed/i, flags)
  }
})

t.test('a second OPT record, or one with a name, gets FORMERR with one OPT record', async (t) => {
  const option = { type: 'OPT', name: '.', udpPayloadSize: 1232 }
  const encode = (...additionals) => packet.encode({ id: 7, questions: [{ name: 'web', type: 'A' }], additionals })
  const named = Buffer.concat([encode(option).subarray(0, -11), Buffer.from('\x01a'), encode(option).subarray(-11)])
  for (const bytes of [encode(option, option), named]) {
    const query = readQuery(bytes)
    t.equal(query.question, undefined)
    const { rcode, questions, additionals } = packet.decode(Buffer.from(writeResponse(query, emptyResponse(query.refusal), 'udp')))
    t.strictSame([rcode, questions.length, additionals.map(({ type }) => type)], ['FORMERR', 1, ['OPT']])
  }
})

t.test("a resolver's extended error is not taken for an empty answer", async (t) => {
  const response = (extendedRcode) => packet.encode({ type: 'response', additionals: [{ type: 'OPT', name: '.', extendedRcode }] })
  t.strictSame(
    [0, 1].map((code) => readResponse(response(code)).code),
    ['NOERROR', 'SERVFAIL'],
  )
})
