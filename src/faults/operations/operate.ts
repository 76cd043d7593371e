/** Carries out an operation to its end. */
import { ApiError } from '../../kubernetes/api/meta/status.js'
import { isNotFound } from '../../kubernetes/client/status-error.js'
import { runInPod } from '../in-cluster.js'
import { killedCode, lastLineOf, outputMax } from '../probes.js'
import type { Operation, OperationOf } from '../types/operations.js'
import { apply } from './apply.js'
import { drain } from './drain.js'
import { OperationFailure, type OperationRun } from './operation-run.js'
import { rollingRestart, scale } from './rollout.js'

export async function operate(run: OperationRun, operation: Operation): Promise<void> {
  try {
    await run.withinLimit(() => start(run, operation))
  } catch (error) {
    // A missing object is more likely a mistake in the plan.
    throw error instanceof ApiError && !isNotFound(error) ? new OperationFailure('was refused', error.message) : error
  }
}

function start(run: OperationRun, operation: Operation): Promise<void> {
  switch (operation.type) {
    case 'apply':
      return apply(run, operation)
    case 'rolling-restart':
      return rollingRestart(run, operation)
    case 'scale':
      return scale(run, operation)
    case 'drain':
      return drain(run, operation)
    case 'command':
      return runCommand(run, operation)
  }
}

async function runCommand(run: OperationRun, { command, pod }: OperationOf<'command'>): Promise<void> {
  const { cluster, onBegin } = run.context
  let output = ''
  const options = { signal: run.signal, onOutput: (text: string): void => void (output = (output + text).slice(-outputMax)) }
  onBegin([pod ? `a pod in ${pod.namespace}` : 'the host'])
  run.waitingFor(`${command[0]} has not exited`)
  const code = await (pod ? runInPod(cluster, pod, command, options) : cluster.command?.(command, options))
  run.signal.throwIfAborted()
  if (pod && code === killedCode) throw new Error(`${command[0]} was killed in its pod`)
  if (code !== 0) throw new OperationFailure('failed', `${command[0]} exited with ${code}${lastLineOf(output)}`)
  run.hit()
}
