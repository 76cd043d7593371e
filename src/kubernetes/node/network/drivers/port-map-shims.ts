/**
 * Port mapping (port-map.ts) for the Node and Python programs of pods. These texts run before the process runtime's own shims,
 * and do nothing unless TROUPE_PORT_MAP names the directory. Services lie below 127.128.0.0; one without a record has no endpoints.
 */

/** It wraps the socket handles, the only layer that sees every address after name resolution. */
export const nodePortMapShim = String.raw`
if (process.env.TROUPE_PORT_MAP) {
  const fs = require('node:fs')
  const directory = process.env.TROUPE_PORT_MAP
  const loopback = '127.0.0.1'
  const refused = -require('node:os').constants.errno.ECONNREFUSED
  const isMapped = (host) => host !== loopback && /^127\./.test(host)
  const fileOf = (protocol, host, port) => directory + '/' + [protocol, host, port].join('-')
  const resolve = (protocol, host, port) => {
    try { return Number(fs.readFileSync(fileOf(protocol, host, port), 'utf8')) } catch { return host.split('.')[1] < 128 ? 0 : port }
  }
  const handles = { TCP: process.binding('tcp_wrap').TCP.prototype, UDP: process.binding('udp_wrap').UDP.prototype }
  for (const [protocol, handle] of Object.entries(handles)) {
    const bind = handle.bind
    handle.bind = function (host, port, ...rest) {
      if (!isMapped(host)) return bind.call(this, host, port, ...rest)
      const bound = {}
      const error = bind.call(this, loopback, 0, ...rest) || this.getsockname(bound)
      if (!error && port) fs.writeFileSync(fileOf(protocol, host, port), String(bound.port))
      return error
    }
  }
  for (const [protocol, method, hostAt, portAt] of [['TCP', 'connect', 1, 2], ['UDP', 'connect', 0, 1], ['UDP', 'send', 4, 3]]) {
    const original = handles[protocol][method]
    handles[protocol][method] = function (...args) {
      if (isMapped(args[hostAt])) {
        args[portAt] = resolve(protocol, args[hostAt], args[portAt])
        args[hostAt] = loopback
        if (!args[portAt]) return refused
      }
      return original.apply(this, args)
    }
  }
}
`

export const pythonPortMapShim = `
def _map_ports(directory):
    import errno
    loopback = '127.0.0.1'
    bind, connect, sendto = socket.socket.bind, socket.socket.connect, socket.socket.sendto
    def is_mapped(sock, address):
        return sock.family == socket.AF_INET and address[0] != loopback and str(address[0]).startswith('127.')
    def file_of(sock, address):
        return '%s/%s-%s-%d' % (directory, 'UDP' if sock.type == socket.SOCK_DGRAM else 'TCP', address[0], address[1])
    def mapped_bind(sock, address):
        if not is_mapped(sock, address):
            return bind(sock, address)
        bind(sock, (loopback, 0))
        if address[1]:
            with open(file_of(sock, address), 'w') as record:
                record.write(str(sock.getsockname()[1]))
    def resolve(sock, address):
        if sock.family == socket.AF_INET and address[0] in ('localhost', loopback):
            address = (os.environ.get('POD_IP', loopback), address[1])
        if not is_mapped(sock, address):
            return address
        try:
            with open(file_of(sock, address)) as record:
                return (loopback, int(record.read()))
        except (OSError, ValueError):
            if int(address[0].split('.')[1]) < 128:
                raise ConnectionRefusedError(errno.ECONNREFUSED, 'Connection refused') from None
            return (loopback, address[1])
    socket.socket.bind = mapped_bind
    socket.socket.connect = lambda sock, address: connect(sock, resolve(sock, address))
    socket.socket.sendto = lambda sock, *args: sendto(sock, *args[:-1], resolve(sock, args[-1]))
if os.environ.get('TROUPE_PORT_MAP'):
    _map_ports(os.environ['TROUPE_PORT_MAP'])
`
