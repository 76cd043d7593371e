/** Runs a workload command against an endpoint of its own, so that each of its writes counts as one change. */

import { CodedError } from '../../base/errors.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import { type ApiFrame, type ApiRequest, userOfActor } from '../../kubernetes/apiserver/protocol.js'
import { classify } from './requests.js'
import type { Testbed } from './testbed.js'

const outputLinesMax = 20

export async function runWorkloadCommand(
  { system, clock, settings, launcher }: Testbed,
  command: readonly string[],
  beforeChange: (description: string, names: readonly string[]) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const failed = new AbortController()
  let queue = Promise.resolve()
  let hasConnected = false
  async function* serve(raw: ApiRequest, closed: AbortSignal): AsyncGenerator<ApiFrame> {
    hasConnected = true
    const { isWrite, label, object, name } = classify(raw)
    if (isWrite) {
      queue = queue.then(() => beforeChange(`${label} ${object}`.trim(), [name])).catch((error) => failed.abort(error))
      await queue
    }
    const { chunks, ...head } = await system.transport.open(raw, { signal: closed })
    yield { head }
    for await (const bytes of chunks) yield { bytes }
  }
  const gateway = await launcher.openGateway(system, { name: 'workload', namespace: 'default', user: userOfActor('cluster', ''), serve })
  let output: string[] = []
  // A command has time limits of its own, so any failure may be a timeout.
  const details = { isTimeout: true }
  const failure = (problem: string) =>
    new CodedError('WorkloadFailed', [`The workload command ${problem}`, ...output].join('\n  '), { details })
  const { argv, variables } = await launcher.guard(command, gateway.kubeconfigPath).catch((error: unknown) => {
    gateway.close()
    throw error
  })
  const child = launcher.startProcess(argv, {
    // kubectl would otherwise leave a discovery cache in the home directory for each run's port.
    env: { ...variables, KUBECACHEDIR: `${system.environment.directory}/kubectl-cache` },
    onOutput(lines) {
      output = [...output, ...lines].slice(-outputLinesMax)
    },
  })
  const timer = clock.after(settings.timeoutMs, () => failed.abort(failure(`did not finish within ${formatDuration(settings.timeoutMs)}`)))
  const stopped = AbortSignal.any([signal, failed.signal])
  stopped.addEventListener('abort', child.kill)
  if (stopped.aborted) child.kill()
  const exit = await child.exit
  timer.cancel()
  gateway.close()
  await queue
  if (!hasConnected && child.pid !== undefined && !signal.aborted)
    launcher.warn(
      "The workload command sent no request to the hunt's cluster. If it used Kubernetes, it did not follow KUBECONFIG, so check your own cluster.",
    )
  stopped.throwIfAborted()
  if (!exit.ok) throw failure(exit.message)
}
