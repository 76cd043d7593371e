/** Uploads over every protocol to a slow reader, each ended by a normal close alone. All of it must arrive, and then the end of input. */
import { createHash, randomBytes } from 'node:crypto'
import { until } from '../../../support/cluster.js'
import { type Address, type Client, spdy, spdyInWebSocket, upgraded, webSocket } from './clients.js'

/** Runs in the pod. GET /result/ID hashes a finished upload, and any other request starts one, with a dot in reply to each read. */
function sink(require) {
  const fs = require('node:fs')
  const hashOf = (file) => require('node:crypto').createHash('sha1').update(fs.readFileSync(file)).digest('hex')
  const serve = (socket, first) => {
    const [head, verb, id] = /^GET \/(\w+)\/(\w+)[\s\S]*?\r\n\r\n/.exec(first.toString('latin1'))
    const file = `/uploads/${id}`
    if (verb === 'result') {
      const result = fs.existsSync(`${file}.done`) ? `${fs.statSync(file).size} ${hashOf(file)}` : ''
      return socket.end(`HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${result}`)
    }
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n')
    fs.writeFileSync(file, first.subarray(head.length))
    socket.on('close', () => fs.writeFileSync(`${file}.done`, '')).on('end', () => socket.end())
    socket.on('data', (bytes) => {
      fs.appendFileSync(file, bytes)
      socket.pause().write('.')
      setTimeout(() => socket.resume(), 20)
    })
  }
  require('node:net')
    .createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).once('data', (first) => serve(socket, first)))
    .listen(8081)
}

/** It stalls after the first byte, and prints while it reads. */
const reader = (id: string) =>
  `dd bs=1 count=1 >/uploads/${id} 2>/dev/null; (for i in 1 2 3 4 5 6 7 8; do echo .; sleep 0.3; done) & ` +
  `sleep 1; cat >>/uploads/${id}; : >/uploads/${id}.done`

function manifest(name: string, nodeName: string) {
  const common = { image: 'node', imagePullPolicy: 'IfNotPresent', volumeMounts: [{ name: 'uploads', mountPath: '/uploads' }] }
  const attached = (id) => ({ ...common, name: id, stdin: true, stdinOnce: true, command: ['sh', '-c', `${reader(id)}; exec sleep 600`] })
  const server = { ...common, name: 'sink', command: ['node', '-e', `(${sink})(require)`] }
  const containers = [server, attached('attachoverv4'), attached('attachoverspdy')]
  const spec = { nodeName, containers, terminationGracePeriodSeconds: 0, volumes: [{ name: 'uploads', emptyDir: {} }] }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }
}

function clientsOf(api: Address, pod: string): Record<string, (id: string) => Client> {
  const flags = 'stdin=1&stdout=1&stderr=0'
  const exec = (id) => `${pod}/exec?container=sink&${flags}&command=sh&command=-c&command=${encodeURIComponent(reader(id))}`
  const attach = (id) => `${pod}/attach?container=${id}&${flags}`
  const head = (id) => `GET /upload/${id} HTTP/1.1\r\n\r\n`
  const sessionOf = (types, more = {}) => ({ streams: types.map((streamtype) => ({ streamtype, ...more })), input: 1, receive() {} })
  const command = sessionOf(['error', 'stdin', 'stdout'])
  const forwarded = (id) => ({ ...sessionOf(['error', 'data'], { port: '8081', requestid: '0' }), first: head(id) })
  const channels = (path, version, first = '') => {
    const client = webSocket(api, path, [`${version}channel.k8s.io`])
    const encode = (bytes) => (version.includes('base64') ? `0${bytes.toString('base64')}` : Buffer.concat([Buffer.of(0), bytes]))
    client.write = (bytes, done) => client.webSocket.send(encode(bytes), done)
    if (first) client.webSocket.on('open', () => client.write(Buffer.from(first), () => {}))
    return client
  }
  return {
    'exec over v1': (id) => channels(exec(id), ''),
    'exec over base64': (id) => channels(exec(id), 'v4.base64.'),
    'exec over v4': (id) => channels(exec(id), 'v4.'),
    'exec over v5': (id) => channels(exec(id), 'v5.'),
    'exec over SPDY': (id) => spdy(api, exec(id), 'v4.channel.k8s.io', command),
    'attach over v4': (id) => channels(attach(id), 'v4.'),
    'attach over SPDY': (id) => spdy(api, attach(id), 'v4.channel.k8s.io', command),
    'port-forward over v4': (id) => channels(`${pod}/portforward?ports=8081`, 'v4.', head(id)),
    'port-forward over SPDY': (id) => spdy(api, `${pod}/portforward`, 'portforward.k8s.io', forwarded(id)),
    'port-forward over SPDY in a WebSocket': (id) => spdyInWebSocket(api, `${pod}/portforward`, 'portforward.k8s.io', forwarded(id)),
    proxy: (id) => upgraded(api, `${pod}:8081/proxy/upload/${id}`),
  }
}

async function sendAndClose(client, bytes: Buffer) {
  await client.opened
  // Small messages, so that they also exceed the credit of the stream to the kubelet.
  for (let at = 0; at < bytes.length; at += 8192) await new Promise((sent) => client.write(bytes.subarray(at, at + 8192), sent))
  if (client.webSocket) client.webSocket.close(1000)
  else client.socket.end()
}

/** Fetches the result through port-forward, which reaches a pod on any node. */
async function resultOf(api: Address, pod: string, id: string): Promise<string | undefined> {
  let response = ''
  const client = webSocket(api, `${pod}/portforward?ports=8081`, ['v4.channel.k8s.io'], (message) => (response += message.subarray(1)))
  client.webSocket.on('open', () => client.webSocket.send(Buffer.from(`\0GET /result/${id} HTTP/1.1\r\n\r\n`)))
  await client.ended
  return response.split('\r\n\r\n')[1]
}

export async function testDelivery(t, rest, api: Address, node: string, skipped = /^$/) {
  const pods = '/api/v1/namespaces/default/pods'
  const pod = `${pods}/sink-${node}`
  await rest.request('POST', pods, manifest(`sink-${node}`, node))
  await until('the pod runs', async () => (await rest.request('GET', pod)).body.status.containerStatuses.every(({ ready }) => ready))
  await until('the pod listens', async () => (await resultOf(api, pod, 'none')) !== undefined)
  const large = randomBytes(3_000_000)
  const uploads = Object.entries(clientsOf(api, pod)).flatMap(([name, open]) => {
    if (skipped.test(name)) return []
    // This one is over before the command has started.
    const short = name.startsWith('attach') ? [] : [{ name: `${name}, short`, open, bytes: large.subarray(0, 10) }]
    return [{ name, open, bytes: large }, ...short]
  })
  const idOf = (name: string) => name.replace(/\W/g, '').toLowerCase()
  await Promise.all(uploads.map(({ name, open, bytes }) => sendAndClose(open(idOf(name)), bytes)))
  for (const { name, bytes } of uploads) {
    const result = await until('the end of input', () => resultOf(api, pod, idOf(name)))
    t.equal(result, `${bytes.length} ${createHash('sha1').update(bytes).digest('hex')}`, name)
  }
  await rest.request('DELETE', pod)
}
