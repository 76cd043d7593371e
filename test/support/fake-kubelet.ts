/** A fake kubelet. The test supplies its stream handlers, each of which receives one end of a stream pair. */
import { ownStreams } from '../../src/kernel/own-streams.js'
import type { Stream } from '../../src/kernel/stream.js'
import type { KubeletProtocol } from '../../src/kubernetes/node/kubelet/protocol.js'

type Streams = KubeletProtocol['streams']
export type StreamHandlers = {
  [M in keyof Streams]?: (params: Streams[M]['params'], stream: Stream<Streams[M]['up'], Streams[M]['down']>) => Promise<void>
}

export const fakeKubelet = (streams: StreamHandlers) => ownStreams({ role: 'kubelet', name: 'fake', incarnation: 1 }, { streams })
