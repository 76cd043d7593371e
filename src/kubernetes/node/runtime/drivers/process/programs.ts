/**
 * The built-in programs that stand in for images. The runtime server writes them to its directory at start, and containers run them with
 * the Node that runs Troupe. They are deliberately minimal.
 *
 * - pod-shim.cjs is preloaded into every Node program of a pod (NODE_OPTIONS). It binds the pod's address in place of a wildcard or
 *   localhost, connects from that address, and resolves Service names without /etc/resolv.conf.
 * - sitecustomize.py does the same for bind() in Python (PYTHONPATH).
 * - agnhost is a shell script that implements `pause`, and otherwise runs agnhost.cjs, the bundle of agnhost/main.ts.
 * - web.cjs replaces nginx and httpd. It serves static files and a welcome page.
 * - localhost.crt and localhost.key are agnhost's certificate, generated on first use.
 * - nautilus.json and kitten.json are the /data.json of the images with those names.
 */
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodePortMapShim, pythonPortMapShim } from '../../../network/drivers/port-map-shims.js'
import type { BuiltInProgram } from '../../images.js'
import { quoted } from '../shell.js'
import { certifyLocalhost } from './agnhost/localhost.js'

const podShim = String.raw`'use strict'
${nodePortMapShim}
// All pods of a machine share its loopback: a pod's localhost and "all addresses" are its own address.
const ip = process.env.POD_IP
if (ip && process.env.TROUPE_HOST_NETWORK !== '1') {
  const net = require('node:net')
  const dgram = require('node:dgram')
  const dns = require('node:dns')
  const every = new Set(['0.0.0.0', '::', '', 'localhost', '127.0.0.1', '::1'])
  const own = (host) => host === undefined || host === null || every.has(host)
  const local = new Set(['localhost', '127.0.0.1', '::1'])

  const listen = net.Server.prototype.listen
  net.Server.prototype.listen = function (...args) {
    const first = args[0]
    if (first && typeof first === 'object' && !('fd' in first) && !first._handle && first.path === undefined && first.port !== undefined) {
      if (own(first.host)) args[0] = { ...first, host: ip, ipv6Only: false }
    } else if (typeof first === 'number' || (typeof first === 'string' && /^\d+$/.test(first)) || first === undefined || first === null || typeof first === 'function') {
      if (typeof first === 'function' || first === undefined || first === null) args = [0, ...(first === undefined || first === null ? args.slice(1) : args)]
      if (typeof args[1] === 'string') { if (own(args[1])) args[1] = ip } else args.splice(1, 0, ip)
    }
    return listen.apply(this, args)
  }

  const connect = net.Socket.prototype.connect
  net.Socket.prototype.connect = function (...args) {
    const normal = Array.isArray(args[0]) ? args[0] : null
    const options = normal ? normal[0] : args[0]
    const fix = (o) => {
      if (o.path || o.socketPath) return o
      // Without root, the API server is reached at the machine's own localhost.
      if (local.has(o.host) && o.host === process.env.KUBERNETES_SERVICE_HOST && String(o.port) === process.env.KUBERNETES_SERVICE_PORT) return o
      const host = o.host === undefined || local.has(o.host) ? ip : o.host
      const from = o.localAddress === undefined && /^127\./.test(host) ? { localAddress: ip } : {}
      return { ...o, ...from, host }
    }
    if (options && typeof options === 'object') {
      if (normal) normal[0] = fix(options)
      else args[0] = fix(options)
    } else if (typeof options === 'number' || /^\d+$/.test(String(options))) {
      const host = typeof args[1] === 'string' ? args[1] : undefined
      const rest = args.slice(host === undefined ? 1 : 2)
      args = [fix({ port: Number(options), host }), ...rest]
    }
    return connect.apply(this, args)
  }

  const bind = dgram.Socket.prototype.bind
  dgram.Socket.prototype.bind = function (...args) {
    if (args[0] && typeof args[0] === 'object' && args[0].fd === undefined) { if (own(args[0].address)) args[0] = { ...args[0], address: ip } }
    else if (typeof args[1] === 'string') { if (own(args[1])) args[1] = ip }
    else args = [typeof args[0] === 'function' || args[0] === undefined ? 0 : args[0], ip, ...args.filter((a) => typeof a === 'function')]
    return bind.apply(this, args)
  }

  const server = process.env.TROUPE_DNS
  if (server) {
    const resolver = new dns.Resolver({ timeout: 2000, tries: 2 })
    resolver.setServers([server])
    const search = (process.env.TROUPE_DNS_SEARCH || '').split(' ').filter(Boolean)
    const lookup = dns.lookup
    const inCluster = (name, done) => {
      const names = name.endsWith('.') ? [name] : [...search.map((zone) => name + '.' + zone), name]
      const next = (i) => i >= names.length ? done() : resolver.resolve4(names[i], (error, found) => error || !found.length ? next(i + 1) : done(found))
      next(0)
    }
    dns.lookup = function (name, options, callback) {
      const done = typeof options === 'function' ? options : callback
      const wanted = typeof options === 'function' || options === undefined ? {} : typeof options === 'number' ? { family: options } : options
      if (!name || net.isIP(name) || name === 'localhost') return lookup.call(dns, name, wanted, done)
      inCluster(name, (found) => {
        if (!found) return lookup.call(dns, name, wanted, done)
        return wanted.all ? done(null, found.map((address) => ({ address, family: 4 }))) : done(null, found[0], 4)
      })
    }
    dns.promises.lookup = (name, options) => new Promise((resolve, reject) => dns.lookup(name, options || {}, (error, address, family) => error ? reject(error) : resolve(options && options.all ? address : { address, family })))
  }
}
`

const sitecustomize = `import os, socket
${pythonPortMapShim}
_ip = os.environ.get('POD_IP')
if _ip and os.environ.get('TROUPE_HOST_NETWORK') != '1':
    _every = ('', '0.0.0.0', '::', 'localhost', '127.0.0.1', '::1')
    _bind = socket.socket.bind
    def _own(self, address):
        if self.family == socket.AF_INET and isinstance(address, tuple) and address[0] in _every:
            address = (_ip,) + tuple(address[1:])
        return _bind(self, address)
    socket.socket.bind = _own
`

const web = String.raw`'use strict'
const http = require('node:http'), fs = require('node:fs'), path = require('node:path')
const name = process.argv[2] === 'httpd' ? 'httpd' : 'nginx'
const root = name === 'httpd' ? '/usr/local/apache2/htdocs' : '/usr/share/nginx/html'
const welcome = name === 'httpd' ? '<html><body><h1>It works!</h1></body></html>\n'
  : '<!DOCTYPE html>\n<html>\n<head>\n<title>Welcome to nginx!</title>\n</head>\n<body>\n<h1>Welcome to nginx!</h1>\n<p>Served by the nginx stand-in of the Troupe process runtime. Use --runtime oci to run the real image.</p>\n</body>\n</html>\n'
const types = { '.html': 'text/html', '.css': 'text/css', '.js': 'application/javascript', '.json': 'application/json', '.txt': 'text/plain', '.svg': 'image/svg+xml', '.png': 'image/png' }
const server = http.createServer((request, response) => {
  const send = (code, type, body) => {
    response.writeHead(code, { 'content-type': type, 'content-length': Buffer.byteLength(body), server: name })
    response.end(request.method === 'HEAD' ? undefined : body)
    console.log(request.socket.remoteAddress + ' - - [' + new Date().toISOString() + '] "' + request.method + ' ' + request.url + ' HTTP/' + request.httpVersion + '" ' + code + ' ' + Buffer.byteLength(body))
  }
  let wanted
  try { wanted = path.join(root, path.normalize(decodeURIComponent(new URL(request.url, 'http://pod').pathname))) } catch { return send(400, 'text/html', '<h1>400 Bad Request</h1>\n') }
  if (wanted !== root && !wanted.startsWith(root + '/')) return send(403, 'text/html', '<h1>403 Forbidden</h1>\n')
  const file = wanted.endsWith('/') || wanted === root ? path.join(wanted, 'index.html') : wanted
  fs.readFile(file, (error, body) => {
    if (!error) return send(200, types[path.extname(file)] || 'application/octet-stream', body)
    if (file === path.join(root, 'index.html')) return send(200, 'text/html', welcome)
    send(404, 'text/html', '<html>\n<head><title>404 Not Found</title></head>\n<body><center><h1>404 Not Found</h1></center></body>\n</html>\n')
  })
})
server.on('error', (error) => { console.error(error.message + (error.code === 'EACCES' ? '. Ports below 1024 need root: use the image nginxinc/nginx-unprivileged (port 8080), or --runtime oci.' : '')); process.exit(1) })
server.listen(Number(process.env.PORT || 80), process.env.POD_IP || '0.0.0.0')
for (const signal of ['SIGTERM', 'SIGQUIT', 'SIGINT']) process.on(signal, () => { server.close(() => process.exit(0)); server.closeAllConnections() })
`

const hello = String.raw`console.log('\nHello from Troupe!\nThis message shows that your cluster appears to be working correctly.\n')
`

// A shell costs a twentieth of a Node process, and most agnhost containers only pause.
const agnhost = `#!/bin/sh
if [ "$1" = pause ]; then
  end() { echo "exiting because of signal \\"$1\\"" | tee "\${TERMINATION_MESSAGE_PATH:-/dev/termination-log}"; exit $2; }
  trap 'end interrupt 1' INT
  trap 'end terminated 2' TERM
  echo Paused
  echo 'Signals registered'
  while :; do sleep 86400 & wait $!; done
fi
program=\${0%/*}/agnhost.cjs
[ -e "$program" ] || program=/.troupe/agnhost.cjs
exec ${quoted(process.execPath)} "$program" "$0" "$@"
`

/** Writes the built-in programs to a directory. */
export function writePrograms(directory: string): void {
  const files = {
    'pod-shim.cjs': podShim,
    'sitecustomize.py': sitecustomize,
    'web.cjs': web,
    'hello.cjs': hello,
    agnhost,
    'agnhost.cjs': readFileSync(new URL('./agnhost/main.cjs', import.meta.url), 'utf8'),
    'nautilus.json': '{ "image": "nautilus.jpg" }\n',
    'kitten.json': '{ "image": "kitten.jpg" }\n',
  }
  mkdirSync(directory, { recursive: true })
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  chmodSync(join(directory, 'agnhost'), 0o755)
}

/** Returns the path of a built-in file. Generates the localhost certificate on first use. */
export function builtInFile(directory: string, name: string): string {
  const path = join(directory, name)
  if (/^localhost[.]/.test(name) && !existsSync(path)) {
    const { cert, key } = certifyLocalhost()
    writeFileSync(join(directory, 'localhost.crt'), cert)
    writeFileSync(join(directory, 'localhost.key'), key)
  }
  return path
}

/** Returns the file name of a built-in program. */
export const programFile = (program: BuiltInProgram): string => (program === 'agnhost' ? program : `${program}.cjs`)

/** Returns the command line of a built-in program, given the programs' directory and the Node executable. */
export function builtInCommand(program: BuiltInProgram, args: readonly string[], directory: string, node: string): string[] {
  // A shell is much cheaper than a Node process.
  if (program === 'pause') return ['/bin/sh', '-c', "trap 'exit 0' TERM INT; while :; do sleep 86400 & wait $!; done"]
  if (program === 'agnhost') return [`${directory}/agnhost`, ...args]
  return [node, `${directory}/${programFile(program)}`, ...args]
}
