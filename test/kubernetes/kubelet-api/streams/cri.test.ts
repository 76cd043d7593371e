/** Streams of pods on a joined node with containerd. */
import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { missingContainerd, startContainerd } from '../../../support/containerd.js'
import { bridgeAddress, enterHostNetwork, startHost } from '../../../support/hosts.js'
import { imageArchive } from '../../../support/images.js'
import { joinArguments, joinHost } from '../../../support/join.js'
import { isEarly, testStreams } from './driver.js'

await enterHostNetwork(missingContainerd)
const host = await startHost('worker')
t.teardown(() => host.kill())
const containerd = await startContainerd(host)
await containerd.ctr(['images', 'import', '-'], readFileSync(await imageArchive('node')))
await containerd.ctr(['images', 'tag', 'node:latest', 'docker.io/library/node:latest'])

async function join(token) {
  const state = `${host.dir}/.local/state/troupe`
  const node = await joinHost(host, joinArguments(token))
  const { socket } = JSON.parse(readFileSync(`${state}/${readdirSync(state).find((name) => name.endsWith('.json'))}`, 'utf8'))
  return { name: host.name, pid: node.pid(), socket, restartRuntime: () => containerd.kill().then(containerd.start) }
}

// containerd 1.6 refuses v5, closes a forwarded connection a second after its input ends, and can hang if a SPDY client leaves early.
const options = {
  runtime: 'cri',
  lossyUploads: /v5|SPDY|port-forward/,
  remote: { upArguments: ['--advertise-address', bridgeAddress], join },
}
await testStreams(t, options, (kind, ending, phase, protocol) => {
  // If a SPDY client leaves before containerd 1.6 has accepted its streams, containerd blocks for ever in spdystream's waitWriteReply.
  // For an attach it holds the lock on the container's output there, and never reports the container's exit.
  if (['exec', 'attach'].includes(kind) && protocol === 'SPDY' && isEarly({ phase })) return 'skip'
  // The API server connects to the pod itself.
  if (kind === 'proxy' && ending === 'kill the kubelet') return 'skip'
  // containerd serves these, and does not end one whose input it cannot deliver.
  if (['exec', 'attach', 'port-forward'].includes(kind) && phase === 'server not reading' && !/kubelet|API|client/.test(ending))
    return 'skip'
  // Busy exec sessions can delay its report of a container's exit.
  if (/exec|terminal/.test(kind) && phase !== 'idle' && /exit|delete/.test(ending)) return 'skip'
  // A pod that loses its network with data unsent never sends its FIN. Only a keep-alive ends such a connection, after half a minute.
  if (['port-forward', 'proxy', 'ingress'].includes(kind) && phase === 'client not reading' && /exit|delete/.test(ending)) return 'skip'
  // It closes a forwarded connection a second after a half-close.
  if (kind === 'port-forward' && phase === 'half-closed') return 'any'
})
