/**
 * The ingress add-on beside nginx (one worker, keep-alive to the backend), in front of the same nginx backend on the host's loopback.
 * It needs `apt-get install nginx wrk`. TROUPE_BENCH_SECONDS sets the length of each run.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findTool } from '../../src/base/machine/host-tools.js'
import { selfSignedKeyPair } from '../../src/base/pki/drivers/self-signed.js'
import { probePorts } from '../../src/cluster/threads/drivers/port.js'
import { createCluster } from '../../src/library/index.js'
import { addressOf, backend, ingress, object } from '../support/ingress.js'
import { quantile, report, reportRatio } from './report.js'

const bench = 'ingress'
const seconds = Number(process.env.TROUPE_BENCH_SECONDS ?? 3)
const rounds = 3
if (!findTool('nginx') || !findTool('wrk')) throw new Error('The ingress benchmark needs nginx and wrk: apt-get install nginx wrk')

const directory = mkdtempSync(join(tmpdir(), 'troupe-bench-'))
chmodSync(directory, 0o755)
const files = { ...selfSignedKeyPair('bench'), '1KiB': 'x'.repeat(2 ** 10), '1MiB': 'x'.repeat(2 ** 20) }
for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)

function startNginx(name, config) {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind}_temp;`).join(' ')
  writeFileSync(
    join(directory, `${name}.conf`),
    `daemon off; pid ${name}.pid; events {} http { access_log off; keepalive_requests 1000000; ${temporary} ${config} }`,
  )
  const child = spawn(findTool('nginx'), ['-p', directory, '-c', `${name}.conf`, '-e', 'stderr'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const exited = once(child, 'exit')
  return () => child.kill() && exited
}

async function load(url, connections) {
  const { stdout } = await promisify(execFile)('wrk', ['-t1', `-c${connections}`, `-d${seconds}s`, '--timeout=20s', '--latency', url])
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`Requests failed:\n${stdout}`)
  const [, time, unit] = /99%\s+([\d.]+)(\w+)/.exec(stdout)
  return { rate: Number(/Requests\/sec:\s+(\S+)/.exec(stdout)[1]), p99: time * { us: 0.001, ms: 1, s: 1000 }[unit] }
}

async function compare(ports, scheme, file, connections) {
  const what = `${scheme}, ${file}, concurrency ${connections}`
  const runs = { troupe: [], nginx: [] }
  for (let round = 0; round <= rounds; round++)
    for (const name of Object.keys(runs)) runs[name].push(await load(`${scheme}://127.0.0.1:${ports[name][scheme]}/${file}`, connections))
  const [ours, theirs] = Object.entries(runs).map(([name, [_warmUp, ...results]]) => {
    const rates = results.map(({ rate }) => rate).sort((a, b) => a - b)
    report({ bench, what: `${what}: ${name} requests`, unit: '1/s' }, rates)
    report(
      { bench, what: `${what}: ${name} p99 latency`, unit: 'ms' },
      results.map(({ p99 }) => p99),
    )
    return quantile(rates, 0.5)
  })
  reportRatio(bench, `${what}: requests, troupe / nginx`, ours / theirs)
}

const [backendPort, http, https] = await probePorts('127.0.0.1', 0, 3)
const stops = [
  startNginx('backend', `server { listen 127.0.0.1:${backendPort}; root ${directory}; sendfile on; }`),
  startNginx(
    'proxy',
    `upstream app { server 127.0.0.1:${backendPort}; keepalive 64; }
    server {
      listen 127.0.0.1:${http}; listen 127.0.0.1:${https} ssl; ssl_protocols TLSv1.3; ssl_certificate certificate; ssl_certificate_key key;
      location / {
        proxy_pass http://app; proxy_http_version 1.1; proxy_buffering off; proxy_buffer_size 64k; proxy_buffers 4 64k;
        proxy_set_header Connection ""; proxy_set_header Host $http_host; proxy_set_header X-Forwarded-For $remote_addr;
      }
    }`,
  ),
]
try {
  await using cluster = await createCluster({
    nodes: 1,
    runtime: 'process',
    addons: 'ingress',
    addonOptions: { ingress: { httpPort: 0, httpsPort: 0 } },
  })
  await cluster.apply([
    object('v1', 'Service', 'app', { spec: { type: 'ExternalName', externalName: '127.0.0.1' } }),
    ingress('app', { defaultBackend: backend('app', { number: backendPort }) }),
  ])
  const [plain, secure] = (await addressOf(cluster, 'ingress/app')).ports
  const ports = { troupe: { http: plain.port, https: secure.port }, nginx: { http, https } }
  await compare(ports, 'http', '1KiB', 32)
  await compare(ports, 'http', '1KiB', 1)
  await compare(ports, 'https', '1KiB', 32)
  await compare(ports, 'http', '1MiB', 8)
} finally {
  await Promise.all(stops.map((stop) => stop()))
  rmSync(directory, { recursive: true })
}
