/** Logs and exec, from a client through the API server to a kubelet. */
import { Writable } from 'node:stream'
import { Exec, KubeConfig, Log } from '@kubernetes/client-node'
import t from 'tap'
import WebSocket from 'ws'
import { adminToken } from '../../support/server-harness.js'
import { asked, startWithPods } from '../../support/server-with-pods.js'

const encoder = new TextEncoder()

/** A stream that collects its writes as strings. */
function collecting(texts: string[]): Writable {
  return new Writable({
    write(chunk: Buffer, _encoding, done) {
      texts.push(chunk.toString())
      done()
    },
  })
}

const harness = await startWithPods()
t.teardown(() => harness.close())
const { request } = harness
const get = (path: string, headers: Record<string, string> = {}) => request('GET', path, { headers })

t.test('logs stream over HTTPS and WebSockets', async (t) => {
  const log = (name: string, query = '') => get(`/api/v1/namespaces/default/pods/${name}/log${query}`)
  const whole = await log('p', '?tailLines=3&timestamps=true')
  t.match(whole, { status: 200, text: 'line 1\nline 2\nline 3\n' })
  t.equal(whole.headers['content-type'], 'text/plain')
  t.strictSame(asked.logs, { namespace: 'default', pod: 'p', container: 'c', timestamps: true, tailLines: 3 })
  t.match(await log('nowhere'), { status: 204, text: '' })
  t.match((await log('two')).json, {
    code: 400,
    message: 'a container name must be specified for pod two, choose one of: [a b] or one of the init containers: [i]',
  })
  t.match((await log('two', '?container=x')).json, { code: 400, message: 'container x is not valid for pod two' })
  t.match((await log('waiting')).json, { code: 400, message: 'container "waiting" in pod "p" is waiting to start: ContainerCreating' })
  t.match((await log('none')).json, { code: 404, message: 'pods "none" not found' })
  t.match((await log('p', '?tailLines=-1')).json, {
    code: 422,
    message: /tailLines: Invalid value: -1: must be greater than or equal to 0/,
  })
  const socket = new WebSocket(`wss://127.0.0.1:${harness.port}/api/v1/namespaces/default/pods/p/log?container=c`, ['binary.k8s.io'], {
    ca: harness.pki.caCertificate,
    headers: { authorization: `Bearer ${adminToken}` },
  })
  const messages: string[] = []
  socket.on('message', (data: Buffer) => messages.push(data.toString()))
  await new Promise((resolve) => socket.once('close', resolve))
  t.equal(socket.protocol, 'binary.k8s.io')
  t.equal(messages[0], '', 'an empty message first')
  t.equal(messages.join(''), 'line 1\nline 2\nline 3\n')
})

t.test('exec works over WebSocket channels', async (t) => {
  const run = async (query: string, protocol: string[], send: (socket: WebSocket) => void = () => {}) => {
    const socket = new WebSocket(`wss://127.0.0.1:${harness.port}/api/v1/namespaces/default/pods/p/exec?${query}`, protocol, {
      ca: harness.pki.caCertificate,
      headers: { authorization: `Bearer ${adminToken}` },
    })
    const channels: Record<number, string> = {}
    const order: number[] = []
    socket.on('open', () => send(socket))
    socket.on('message', (data: Buffer) => {
      const channel = data[0] as number
      order.push(channel)
      channels[channel] = (channels[channel] ?? '') + data.subarray(1).toString()
    })
    const code = await new Promise((resolve, reject) => {
      socket.once('close', resolve)
      socket.once('unexpected-response', (_request, response) => reject(new Error(String(response.statusCode))))
      socket.once('error', reject)
    })
    return { channels, order, code, protocol: socket.protocol }
  }
  const echo = await run('command=echo&command=hi&stdout=1&stderr=1', ['v5.channel.k8s.io'])
  t.strictSame(echo, {
    channels: { 1: 'hi\n', 2: 'warned\n', 3: '{"metadata":{},"status":"Success"}' },
    order: [1, 1, 2, 3],
    code: 1000,
    protocol: 'v5.channel.k8s.io',
  })
  t.match(asked.exec, {
    namespace: 'default',
    pod: 'p',
    container: 'c',
    command: ['echo', 'hi'],
    stdin: false,
    stdout: true,
    stderr: true,
    tty: false,
  })
  const failed = await run('command=false&stdout=1', ['v4.channel.k8s.io'])
  t.match(JSON.parse(failed.channels[3] ?? ''), {
    status: 'Failure',
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: '7' }] },
  })
  t.match(JSON.parse((await run('command=missing&stdout=1', ['v5.channel.k8s.io'])).channels[3] ?? ''), {
    status: 'Failure',
    reason: 'InternalError',
    code: 500,
  })
  t.match((await run('command=false&stdout=1', ['channel.k8s.io'])).channels[3], /exit code 7$/, 'before v4 the error is text')
  const typed = await run('command=cat&stdin=1&stdout=1&tty=1', ['v5.channel.k8s.io'], (socket) => {
    socket.send(Buffer.from([4, ...encoder.encode('{"Width":80,"Height":24}\n')]))
    socket.send(Buffer.from([0, ...encoder.encode('typed')]))
    socket.send(Buffer.from([255, 0]))
  })
  t.equal(typed.channels[1], 'typed')
  t.strictSame(asked.sizes, [{ type: 'resize', width: 80, height: 24 }])
  await t.rejects(run('command=echo&stdout=1', ['v9.channel.k8s.io']), { message: '403' })
  t.match((await get('/api/v1/namespaces/default/pods/nowhere/exec?command=x&stdout=1')).json, {
    code: 400,
    message: 'pod nowhere does not have a host assigned',
  })
  t.match((await get('/api/v1/namespaces/default/pods/p/exec?command=x&stdout=1')).json, {
    code: 400,
    message: 'Upgrade request required',
  })
})

t.test('the official client can exec and read logs', async (t) => {
  const config = new KubeConfig()
  config.loadFromFile(harness.kubeconfig)
  const output: string[] = []
  const into = collecting(output)
  const status = await new Promise((resolve, reject) => {
    new Exec(config).exec('default', 'p', 'c', ['echo', 'official'], into, null, null, false, resolve).catch(reject)
  })
  t.match(status, { status: 'Success' })
  t.equal(output.join(''), 'official\n')
  const lines: string[] = []
  const sink = collecting(lines)
  await new Log(config).log('default', 'p', 'c', sink, { tailLines: 3 })
  await new Promise((resolve) => sink.once('finish', resolve))
  t.equal(lines.join(''), 'line 1\nline 2\nline 3\n')
})
