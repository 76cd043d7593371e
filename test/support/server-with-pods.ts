/** Test fixture: an API server with pods on a node whose fake kubelet serves three log lines and a few exec commands. */
import { CodedError } from '../../src/base/errors.js'
import type { ExecParams, LogsParams } from '../../src/kubernetes/kubelet-api/protocol.js'
import { fakeKubelet } from './fake-kubelet.js'
import { createServerHarness, type ServerHarness } from './server-harness.js'

const encoder = new TextEncoder()
/** The most recent exec and logs requests to the kubelet, and all terminal resizes. */
export const asked: { exec?: ExecParams; logs?: LogsParams; sizes: object[] } = { sizes: [] }

const kubelet = fakeKubelet({
  async logs(params, stream) {
    asked.logs = params
    if (params.container === 'waiting')
      throw new CodedError('BadRequest', 'container "waiting" in pod "p" is waiting to start: ContainerCreating')
    for (let i = 1; i <= 3; i++) await stream.send({ bytes: encoder.encode(`line ${i}\n`) })
    if (params.follow) await stream.closed
  },
  async exec(params, stream) {
    asked.exec = params
    if (params.command[0] === 'missing')
      return void (await stream.send({ type: 'exit', code: 128, message: 'exec: "missing": executable file not found in $PATH' }))
    if (params.command[0] === 'false') return void (await stream.send({ type: 'exit', code: 7 }))
    if (params.command[0] === 'echo') {
      await stream.send({ type: 'stdout', bytes: encoder.encode(`${params.command.slice(1).join(' ')}\n`) })
      await stream.send({ type: 'stderr', bytes: encoder.encode('warned\n') })
    }
    if (params.command[0] === 'cat')
      for await (const item of stream) {
        if (item.type === 'stdin-end') break
        if (item.type === 'stdin') await stream.send({ type: 'stdout', bytes: item.bytes })
        if (item.type === 'resize') asked.sizes.push(item)
      }
    await stream.send({ type: 'exit', code: 0 })
  },
})

const container = (name: string) => ({ name, image: 'i' })
const pod = (name: string, spec: object): object => ({ metadata: { name }, spec: { terminationGracePeriodSeconds: 0, ...spec } })

export async function startWithPods(): Promise<ServerHarness> {
  const harness = await createServerHarness({
    actors: { 'kubelet-n1': kubelet as never },
    staticTokens: [{ token: 'bob-token', user: { name: 'bob', groups: [] } }],
  })
  const pods = '/api/v1/namespaces/default/pods'
  for (const object of [
    pod('p', { nodeName: 'n1', containers: [container('c')] }),
    pod('two', { nodeName: 'n1', containers: [container('a'), container('b')], initContainers: [container('i')] }),
    pod('waiting', { nodeName: 'n1', containers: [container('waiting')] }),
    pod('nowhere', { containers: [container('c')] }),
  ]) {
    const { status, text } = await harness.request('POST', pods, {
      body: JSON.stringify(object),
      headers: { 'content-type': 'application/json' },
    })
    if (status !== 201) throw new Error(text)
  }
  return harness
}
