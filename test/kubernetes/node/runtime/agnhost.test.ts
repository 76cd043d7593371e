/** Tests the built-in replacement for agnhost, the image that upstream's end-to-end tests run. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { request } from 'node:https'
import type { TLSSocket } from 'node:tls'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { createProber } from '../../../../src/kubernetes/node/kubelet/drivers/prober.js'

const program = fileURLToPath(new URL('../../../../src/kubernetes/node/runtime/drivers/process/agnhost/main.cjs', import.meta.url))
const { grpc, http } = createProber()
let pods = 0

/** Starts an agnhost command and returns its address once the port is open. */
async function start(port: number, args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> {
  const host = `127.77.${process.pid % 250}.${++pods}`
  const child = spawn(process.execPath, [program, '/agnhost', ...args], {
    env: { ...env, HOSTNAME: `pod-${pods}`, POD_IP: host },
    stdio: 'ignore',
  })
  t.teardown(async () => {
    child.kill('SIGKILL')
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
  })
  for (;;) {
    const { message } = await http({ scheme: 'http', host, port, path: '/', headers: [], timeoutMs: 5000 })
    if (!/refused/.test(message)) return host
  }
}

const text = async (url: string, init?: RequestInit) => (await fetch(url, init)).text()

t.test('netexec reports its host name and dials other servers', async (t) => {
  const [one, two] = await Promise.all([start(8080, ['netexec']), start(80, ['netexec', '--http-port', '80', '--udp-port=90'])])
  const dial = async (query: string) => JSON.parse(await text(`http://${one}:8080/dial?${query}`)) as object
  t.same(await dial(`host=${two}&port=80&request=hostname&tries=2`), { responses: ['pod-2', 'pod-2'] })
  t.same(await dial(`host=${two}&port=90&protocol=udp&request=echo%20Hello`), { responses: ['hello'] })
  t.match(await dial(`host=${two}&port=81&request=hostname`), { errors: [/ECONNREFUSED/] })
  t.equal(await text(`http://${one}:8080/header?key=x-mark`, { headers: { 'X-Mark': 'here' } }), 'here')
  t.equal(await text(`http://${one}:8080/shell?shellCommand=echo%20-n%20out;exit%203`), '{"error":"exit status 3","output":"out"}')
  const connect = (port: number) =>
    spawnSync(process.execPath, [program, '/agnhost', 'connect', '--timeout=3s', `${two}:${port}`], { encoding: 'utf8' })
  t.match(connect(80), { status: 0 })
  t.match(connect(81), { status: 1, stderr: 'REFUSED\n' })
})

t.test('grpc-health-checking responds to gRPC probes', async (t) => {
  const host = await start(8080, ['grpc-health-checking', '--service=mine'])
  const probe = (service: string) => grpc({ host, port: 5000, service, timeoutMs: 5000 })
  t.match(await probe('mine'), { ok: true })
  t.match(await probe('other'), { ok: false })
  await text(`http://${host}:8080/make-not-serving`)
  t.match(await probe('mine'), { ok: false })
})

t.test('webhook and crd-conversion-webhook respond to reviews', async (t) => {
  const [hooks, converter] = await Promise.all([start(443, ['webhook']), start(443, ['crd-conversion-webhook'])])
  const ask = async (url: string, request: object) =>
    JSON.parse(await text(url, { method: 'POST', body: JSON.stringify({ apiVersion: 'v1', request: { uid: 'u', ...request } }) })).response
  const review = (path: string, request: object) => ask(`http://${hooks}:443${path}`, request)
  const patchOf = ({ patch }: { patch: string }) => JSON.parse(Buffer.from(patch, 'base64').toString()) as object

  t.same(await review('/always-deny', {}), { uid: 'u', allowed: false, status: { message: 'this webhook denies all requests' } })
  t.same(patchOf(await review('/add-label', { object: { metadata: { labels: { a: 'b' } } } })), [
    { op: 'add', path: '/metadata/labels/added-label', value: 'yes' },
  ])
  const kept = { data: { 'webhook-e2e-test': 'webhook-nondeletable' } }
  t.match(await review('/configmaps', { operation: 'UPDATE', object: kept, oldObject: kept }), { allowed: true })
  t.match(await review('/configmaps', { operation: 'DELETE', object: null, oldObject: kept }), { allowed: false })

  const convert = (to: string, object: object) =>
    ask(`http://${converter}:443/crdconvert`, { desiredAPIVersion: `stable.example.com/${to}`, objects: [object] })
  const [old, young] = [
    { apiVersion: 'stable.example.com/v1', hostPort: 'here:80' },
    { apiVersion: 'stable.example.com/v2', host: 'here', port: '80' },
  ]
  t.same((await convert('v2', old)).convertedObjects, [young])
  t.same((await convert('v1', young)).convertedObjects, [old])
  t.match(await convert('v1', old), { result: { status: 'Failure', message: /to itself/ } })
})

t.test('porter serves the values of its environment variables, over TLS for SERVE_TLS_PORT', async (t) => {
  const host = await start(81, ['porter', '--json-response'], { SERVE_PORT_81: 'plain', SERVE_TLS_PORT_443: 'secret' })
  t.equal(await text(`http://${host}:81/`, { method: 'PUT' }), '{"Method":"PUT","Body":"plain"}')
  const asked = request({ host, port: 443, rejectUnauthorized: false }).end()
  const [response] = (await once(asked, 'response')) as [AsyncIterable<Buffer>]
  let body = ''
  for await (const part of response) body += String(part)
  t.match(JSON.parse(body), { Body: 'secret' })
  t.ok((asked.socket as TLSSocket).getPeerX509Certificate()?.checkHost('localhost'), 'it serves a certificate for localhost')
})
