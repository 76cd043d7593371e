/** The kubelet's part in the container-kill and pod-failure faults. It uses only the runtime port, so it works on every runtime. */
import { CodedError, messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { Container, Runtime } from '../runtime/runtime.js'

/** Counts a hit for each pod-failure fault on the pod, and returns whether there is one. */
function hitFailures({ faults }: Context, podUid: string): boolean {
  const failures = faults.of('pod').filter(({ uid }) => uid === podUid)
  for (const { id } of failures) faults.hit(id)
  return failures.length > 0
}

export async function killContainers(runtime: Runtime, isTarget: (container: Container) => boolean): Promise<{ killed: number }> {
  const targets = (await runtime.list()).containers.filter((container) => container.state.type === 'running' && isTarget(container))
  await Promise.all(targets.map(({ id }) => runtime.stopContainer(id, 0)))
  return { killed: targets.length }
}

export function refuseFailedPod(context: Context, podUid: string): void {
  if (hitFailures(context, podUid)) throw new CodedError('CreateContainer', 'a pod-failure fault is active on this pod')
}

/** Kills the containers of a failed pod, including one that was being created when the fault began. */
export function enforcePodFailures(context: Context, runtime: Runtime): void {
  /** A container is listed as running until it has exited, and must count only once. */
  const killed = new Set<string>()
  const isTarget = ({ id, podUid }: Container): boolean => {
    if (!killed.has(id) && hitFailures(context, podUid)) killed.add(id)
    return killed.has(id)
  }
  const enforce = (): void => {
    if (!context.faults.of('pod').length) killed.clear()
    else
      killContainers(runtime, isTarget).catch((error: unknown) =>
        context.log.warn('cannot apply a pod-failure fault', { error: messageOf(error) }),
      )
  }
  context.faults.onChange(enforce)
  runtime.watch((event) => {
    if (event.type === 'up' || (event.type === 'container' && event.container.state.type === 'running')) enforce()
  })
  enforce()
}
