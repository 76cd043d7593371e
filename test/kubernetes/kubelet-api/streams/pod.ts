/** The pod at the far end of the streams. Its server holds every stream open until the test tells it how to end them. */

/** Runs in the pod, as `node -e`. GET /control/NAME acts on all streams; any other request becomes a stream. */
function serve(require) {
  const fs = require('node:fs')
  const streams = new Map()
  const gates = new Map()
  // A command waits at a gate by opening a FIFO for reading, which blocks until there is a writer.
  require('node:child_process').execSync('mkfifo /gates/read /gates/end /gates/exit')
  const open = (name) => gates.has(name) || gates.set(name, fs.openSync(`/gates/${name}`, 'r+'))
  const controls = {
    arm() {
      for (const fd of gates.values()) fs.closeSync(fd)
      gates.clear()
      process.stdin.pause()
    },
    read() {
      open('read')
      process.stdin.resume()
      for (const socket of streams.keys()) socket.resume()
    },
    'end-tunnels'() {
      for (const [socket, { isTunnel }] of streams) if (isTunnel) socket.end()
    },
    end() {
      controls.read()
      open('end')
      for (const [socket, { last }] of streams) if (socket.writable) socket.end(last)
    },
    reset() {
      for (const socket of streams.keys()) socket.resetAndDestroy()
    },
    exit() {
      open('exit')
      setTimeout(() => process.exit(0), 100)
    },
  }
  function stream(socket, request) {
    const [, source, framing] = /^\w+ \/(\w+)\/(\w+)/.exec(request) ?? []
    const isTunnel = /^upgrade:/im.test(request)
    const isChunked = !isTunnel && framing === 'chunked'
    streams.set(socket, { isTunnel, last: isChunked && source !== 'silent' ? '0\r\n\r\n' : '' })
    socket.once('close', () => streams.delete(socket))
    // After a large upload, a relay waits minutes for a pod that ignores the end of its input.
    if (source === 'deaf') socket.pause().once('end', () => socket.end())
    if (source === 'silent') return
    const write = (text) => socket.writable && socket.write(isChunked ? `${text.length.toString(16)}\r\n${text}\r\n` : text)
    const head = isTunnel ? '101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket' : '200 OK\r\nConnection: close'
    socket.write(`HTTP/1.1 ${head}\r\n${isChunked ? 'Transfer-Encoding: chunked\r\n' : ''}\r\n`)
    write('ready\n')
    const pace = () => socket.writable && setTimeout(pace, 20) && write('x'.repeat(4096))
    const flood = () => {
      while (write('x'.repeat(16_384)));
    }
    if (source === 'paced') pace()
    if (source === 'flood') socket.on('drain', flood).emit('drain')
  }
  const server = require('node:net').createServer({ allowHalfOpen: true }, (socket) => {
    const gone = () => socket.destroy()
    socket.on('error', gone).once('end', gone)
    socket.once('data', (request) => {
      socket.off('end', gone)
      const [, control] = /^GET \/control\/([\w-]+)/.exec(request) ?? []
      if (!control) return stream(socket, String(request))
      controls[control]?.()
      socket.end(`HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${process.env.POD}`)
    })
  })
  server.listen(8080, () => console.log('ready'))
}

const paced = 'while printf "%20000s\\n" x; do sleep 0.1; done'

/** The shell script of an exec session, by what it does with its streams. */
export const scripts = {
  silent: ': </gates/end',
  idle: 'echo ready; : </gates/end',
  deaf: 'echo ready; : </gates/read; exec 3<&0; cat <&3 >/dev/null & : </gates/end; kill $! 2>/dev/null; true',
  paced: `(${paced}) & : </gates/end; kill $!`,
  // Finite, because a runtime discards the output of a command whose client has left.
  flood: 'head -c 16000000 /dev/zero; : </gates/end',
}

/** The container `quiet` prints one line, and `noisy` prints all the time. */
export function podManifest(name, nodeName) {
  const common = { image: 'node', imagePullPolicy: 'IfNotPresent', stdin: true, volumeMounts: [{ name: 'gates', mountPath: '/gates' }] }
  const containers = [
    { ...common, name: 'quiet', command: ['node', '-e', `(${serve})(require)`], env: [{ name: 'POD', value: name }] },
    {
      ...common,
      name: 'noisy',
      command: ['sh', '-c', `(${paced}) & until [ -p /gates/exit ]; do sleep 0.1; done; : </gates/exit; kill $!`],
    },
  ]
  const spec = {
    nodeName,
    containers,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 0,
    volumes: [{ name: 'gates', emptyDir: {} }],
  }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: 'far-end' } }, spec }
}
