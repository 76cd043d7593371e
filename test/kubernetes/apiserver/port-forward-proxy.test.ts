/** Upgraded and proxied connections: the three port-forward protocols, exec over SPDY, and the proxy subresource. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import https from 'node:https'
import { connect, createServer } from 'node:net'
import { PassThrough, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { KubeConfig, PortForward } from '@kubernetes/client-node'
import t from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { createHeaderCompression } from '../../../src/kubernetes/http/drivers/compression.js'
import { spdyDictionary } from '../../../src/kubernetes/http/spdy-dictionary.js'
import { serveConnection } from '../../../src/kubernetes/node/kubelet/stream-relay.js'
import { connectionOf } from '../../../src/kubernetes/node/runtime/drivers/client.js'
import { fakeKubelet } from '../../support/fake-kubelet.js'
import { kubectlPath, noKubectl } from '../../support/kubectl.js'
import { adminToken, createServerHarness, type ServerHarness } from '../../support/server-harness.js'

const encoder = new TextEncoder()

/** A web server in a Pod that echoes each request. */
const web = createHttpServer((request, response) => {
  if (request.url === '/page')
    return void response
      .setHeader('content-type', 'text/html')
      .end('<a class="x" href="/rewriteme">test</a><img src=\'/i.png\'><a href="//other/x">')
  if (request.url === '/away') return void response.writeHead(302, { location: '/page' }).end()
  let body = ''
  request.on('data', (part: Buffer) => (body += part.toString()))
  request.on('end', () => {
    response.setHeader('set-cookie', ['a=1', 'b=2'])
    response.write(
      JSON.stringify({
        method: request.method,
        url: request.url,
        body,
        authorization: request.headers.authorization ?? null,
        forwarded: request.headers['x-forwarded-proto'],
      }),
    )
    response.end()
  })
})
web.on('upgrade', (_request, socket) => {
  socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n')
  socket.on('data', (data: Buffer) => socket.write(data.toString().toUpperCase()))
})
/** A port of the pod whose connections each test handles itself. */
const bare = createServer({ allowHalfOpen: true })
const podServers = { 8080: web, 8082: bare }
for (const server of [web, bare]) {
  // Neither server closes a connection when its client has ended.
  server.on('connection', (socket) => socket.on('error', () => {}).unref())
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
}
/** Resolves when the kubelet has closed its latest connection to one of these servers. */
let released: Promise<string>

const kubelet = fakeKubelet({
  async dial({ port }, stream) {
    if (port in podServers) {
      const socket = connect({ host: '127.0.0.1', port: podServers[port].address().port, allowHalfOpen: true })
      released = new Promise((resolve) => socket.once('close', () => resolve('closed')))
      return serveConnection({ clock: createSystemClock(), log: console }, connectionOf(socket), stream)
    }
    if (port === 8081) return stream.send({ bytes: encoder.encode('HTTP/1.1 200 OK\r\nNo name: x\r\nContent-Length: 0\r\n\r\n') })
    if (port === 81) throw new CodedError('BadRequest', 'connection refused')
    for await (const { bytes } of stream) await stream.send({ bytes: encoder.encode(new TextDecoder().decode(bytes).toUpperCase()) })
  },
  async exec(params, stream) {
    if (params.command[0] === 'cat')
      for await (const item of stream) {
        if (item.type === 'stdin-end') break
        if (item.type === 'stdin') await stream.send({ type: 'stdout', bytes: item.bytes })
      }
    else await stream.send({ type: 'stdout', bytes: encoder.encode('said\n') })
    await stream.send({ type: 'exit', code: params.command[0] === 'false' ? 3 : 0 })
  },
})

async function start(): Promise<ServerHarness> {
  const harness = await createServerHarness({ actors: { 'kubelet-n1': kubelet as never } })
  const body = JSON.stringify({ metadata: { name: 'p' }, spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }] } })
  const { status, text } = await harness.request('POST', '/api/v1/namespaces/default/pods', {
    body,
    headers: { 'content-type': 'application/json' },
  })
  if (status !== 201) throw new Error(text)
  const running = JSON.stringify({ status: { phase: 'Running', podIP: '10.0.0.9' } })
  const patched = await harness.request('PATCH', '/api/v1/namespaces/default/pods/p/status', {
    body: running,
    headers: { 'content-type': 'application/merge-patch+json' },
  })
  if (patched.status !== 200) throw new Error(patched.text)
  return harness
}

/** Sends text to a forwarded port and returns the reply. */
function talk(port: number, text: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let answer = ''
    const socket = connect(port, '127.0.0.1', () => socket.write(text))
    socket.on('data', (data: Buffer) => {
      answer += data.toString()
      if (answer.length >= text.length) socket.end()
    })
    socket.on('close', () => resolve(answer))
    socket.on('error', reject)
  })
}

/** Starts `kubectl port-forward` to one port and connects through it. */
async function connectThrough(t, kubeconfig, port) {
  const child = spawn(kubectlPath() as string, ['port-forward', 'pod/p', `:${port}`], { env: { ...process.env, KUBECONFIG: kubeconfig } })
  t.teardown(() => void child.kill())
  const [line] = await once(child.stdout, 'data')
  const client = connect({ host: '127.0.0.1', port: Number(/:(\d+) ->/.exec(String(line))?.[1]), allowHalfOpen: true })
  t.teardown(() => void client.destroy())
  const [pod] = await once(bare, 'connection')
  return { child, client: client.on('error', () => {}), pod }
}

async function forwarded(kubectl: string, kubeconfig: string, run: (port: number) => Promise<void>): Promise<string> {
  const child = spawn(kubectl, ['port-forward', 'pod/p', ':80', ':81'], { env: { ...process.env, KUBECONFIG: kubeconfig } })
  let stderr = ''
  let stdout = ''
  const port = await new Promise<number>((resolve, reject) => {
    child.stderr.on('data', (data: Buffer) => (stderr += data.toString()))
    child.stdout.on('data', (data: Buffer) => {
      stdout += data.toString()
      const found = /127\.0\.0\.1:(\d+) -> 80/.exec(stdout)
      if (found && / -> 81/.test(stdout)) resolve(Number(found[1]))
    })
    child.on('exit', () => reject(new Error(stderr)))
  })
  await run(port)
  const refused = Number(/127\.0\.0\.1:(\d+) -> 81/.exec(stdout)?.[1])
  // kubectl closes a connection that it cannot forward without reading it, so the client may see a reset.
  await talk(refused, 'x').catch(() => {})
  const ended = once(child, 'close')
  child.kill()
  await ended
  return stderr
}

t.test("the SPDY dictionary matches the clients'", async (t) => {
  t.equal(spdyDictionary.length, 1423)
  const compression = createHeaderCompression(spdyDictionary)
  const packed = await compression.compress(encoder.encode('content-type'))
  t.strictSame([...packed.subarray(2, 6)], [0xe3, 0xc6, 0xa7, 0xc2], "the first compressed frame has the dictionary's checksum")
  compression.close()
})

t.test('SPDY headers stop being inflated at their limit', async (t) => {
  const [sender, receiver] = [createHeaderCompression(spdyDictionary), createHeaderCompression(spdyDictionary)]
  t.teardown(() => [sender, receiver].map((one) => one.close()))
  t.equal((await receiver.decompress(await sender.compress(new Uint8Array(1000)), 1000)).length, 1000)
  await t.rejects(receiver.decompress(await sender.compress(new Uint8Array(1 << 24)), 1000), /larger than 1000 bytes/)
})

t.test('port-forward and exec', { skip: noKubectl() }, async (t) => {
  const harness = await start()
  t.teardown(() => harness.close())

  t.test('kubectl port-forward tunnels SPDY through a WebSocket', async (t) => {
    const stderr = await forwarded(kubectlPath() as string, harness.kubeconfig, async (port) => {
      t.equal(await talk(port, 'hello'), 'HELLO')
      t.equal((await talk(port, 'x'.repeat(300_000))).length, 300_000)
      t.strictSame(await Promise.all([talk(port, 'a'), talk(port, 'b'), talk(port, 'c')]), ['A', 'B', 'C'])
    })
    t.match(stderr, /error forwarding port 81 to pod p: connection refused/)
  })

  t.test('kubectl uses SPDY when WebSockets are turned off', async (t) => {
    for (const name of ['KUBECTL_REMOTE_COMMAND_WEBSOCKETS', 'KUBECTL_PORT_FORWARD_WEBSOCKETS']) {
      process.env[name] = 'false'
      t.teardown(() => delete process.env[name])
    }
    const stderr = await forwarded(kubectlPath() as string, harness.kubeconfig, async (port) => {
      t.equal(await talk(port, 'hello'), 'HELLO')
    })
    t.match(stderr, /connection refused/)
    const run = (args: string[], input = '') =>
      new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
        const child = execFile(
          kubectlPath() as string,
          args,
          { env: { ...process.env, KUBECONFIG: harness.kubeconfig }, timeout: 30_000, maxBuffer: 1e7 },
          (error, stdout, stderr) => resolve({ code: error?.code ?? 0, stdout, stderr }),
        )
        child.stdin?.end(input)
      })
    t.match(await run(['exec', 'p', '--', 'say']), { code: 0, stdout: 'said\n' })
    t.match(await run(['exec', 'p', '--', 'false']), { code: 3 })
    const much = await run(['exec', '-i', 'p', '--', 'cat'], 'y'.repeat(300_000))
    t.equal(much.stdout.length, 300_000)
  })

  t.test('a connection that the pod keeps open ends with kubectl', async (t) => {
    const { child, client, pod } = await connectThrough(t, harness.kubeconfig, 8082)
    client.end('request')
    t.equal(await text(pod.iterator({ destroyOnReturn: false })), 'request')
    pod.write('reply')
    t.equal(String((await once(client, 'data'))[0]), 'reply', 'a half-close leaves the other direction open')
    child.kill()
    t.equal(await released, 'closed')
  })

  t.test('the official client forwards over numbered channels', async (t) => {
    const config = new KubeConfig()
    config.loadFromFile(harness.kubeconfig)
    const forward = new PortForward(config)
    const input = new PassThrough()
    let output = ''
    const echoed = new Promise<void>((resolve) => {
      const sink = new Writable({
        write(chunk: Buffer, _encoding, done) {
          output += chunk.toString()
          if (output === 'PING') resolve()
          done()
        },
      })
      void forward.portForward('default', 'p', [80], sink, null, input).then((socket) => {
        input.write('ping')
        t.teardown(() => (socket as { close(): void }).close())
      })
    })
    await echoed
    t.equal(output, 'PING')
  })
})

t.test('proxies', async (t) => {
  const harness = await start()
  t.teardown(() => harness.close())
  const pods = '/api/v1/namespaces/default/pods'
  const post = (path: string, object: object) =>
    harness.request('POST', path, { body: JSON.stringify(object), headers: { 'content-type': 'application/json' } })

  t.test('every method reaches the pod, with its path, query and body', async (t) => {
    for (const method of ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']) {
      const body = method === 'GET' || method === 'OPTIONS' ? undefined : 'sent'
      const answer = await harness.request(method, `${pods}/p:8080/proxy/some/pa%20th/?a=b&method=${method}`, {
        ...(body ? { body } : {}),
        headers: { authorization: `Bearer ${adminToken}` },
      })
      t.match(
        answer,
        {
          status: 200,
          json: { method, url: `/some/pa%20th/?a=b&method=${method}`, body: body ?? '', authorization: null, forwarded: 'https' },
        },
        method,
      )
      t.strictSame(answer.headers['set-cookie'], ['a=1', 'b=2'])
    }
    t.match(await harness.request('HEAD', `${pods}/http:p:8080/proxy/`), { status: 200, text: '' })
  })

  t.test('a malformed response causes a 503', async (t) => {
    t.match(await harness.request('GET', `${pods}/p:8081/proxy/`), {
      status: 503,
      json: { message: /^error trying to reach service: Cannot read the response: Parse Error: .*header/i },
    })
  })

  t.test('redirects and links are rewritten to go through the proxy', async (t) => {
    const bare = await harness.request('GET', `${pods}/p:8080/proxy?x=1`)
    t.match(bare, { status: 301, headers: { location: `${pods}/p:8080/proxy/?x=1` } })
    t.match(await harness.request('GET', `${pods}/p:8080/proxy/away`), { status: 302, headers: { location: `${pods}/p:8080/proxy/page` } })
    const page = await harness.request('GET', `${pods}/p:8080/proxy/page`)
    t.equal(
      page.text,
      `<a class="x" href="${pods}/p:8080/proxy/rewriteme">test</a><img src='${pods}/p:8080/proxy/i.png'><a href="//other/x">`,
    )
  })

  t.test('a Service proxy reaches one of its Pods', async (t) => {
    const services = '/api/v1/namespaces/default/services'
    t.equal((await post(services, { metadata: { name: 's' }, spec: { ports: [{ name: 'web', port: 80, targetPort: 8080 }] } })).status, 201)
    t.match((await harness.request('GET', `${services}/s:web/proxy/`)).json, {
      code: 503,
      message: 'no endpoints available for service "s:web"',
    })
    const slice = {
      metadata: { name: 's-1', labels: { 'kubernetes.io/service-name': 's' } },
      addressType: 'IPv4',
      ports: [{ name: 'web', port: 8080, protocol: 'TCP' }],
      endpoints: [{ addresses: ['10.0.0.9'], conditions: { ready: true }, targetRef: { kind: 'Pod', namespace: 'default', name: 'p' } }],
    }
    t.equal((await post('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', slice)).status, 201)
    for (const name of ['s', 's:web', 's:80', 'http:s:web:'.slice(0, -1)])
      t.match((await harness.request('GET', `${services}/${name}/proxy/x`)).json, { url: '/x' }, name)
    t.match((await harness.request('GET', `${services}/s:81/proxy/`)).json, {
      code: 503,
      message: 'no service port 81 found for service "s"',
    })
    for (const path of [`${services}/none/proxy/`, `${services}/none/proxy`, '/api/v1/nodes/none/proxy/'])
      t.match((await harness.request('GET', path)).json, { code: 404, details: { name: 'none' } }, path)
    t.match((await harness.request('GET', `${pods}/p:81/proxy/`)).json, { code: 503, message: /^error trying to reach service: / })
  })

  t.test('an upgrade is proxied, and closes when its client does', async (t) => {
    const answer = await new Promise<string>((resolve, reject) => {
      const request = https.request({
        host: '127.0.0.1',
        port: harness.port,
        path: `${pods}/p:8080/proxy/up`,
        ca: harness.pki.caCertificate,
        agent: false,
        headers: { authorization: `Bearer ${adminToken}`, connection: 'Upgrade', upgrade: 'echo' },
      })
      request.on('upgrade', (_response, socket) => {
        socket.write('hello')
        socket.once('data', (data: Buffer) => {
          resolve(data.toString())
          socket.destroy()
        })
      })
      request.on('error', reject)
      request.end()
    })
    t.equal(answer, 'HELLO')
    t.equal(await released, 'closed')
  })
})
