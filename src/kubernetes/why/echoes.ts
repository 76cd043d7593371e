/** A controller sees its own writes as events. Such an echo only continues the work, so a chain skips it and names the work's cause. */
import type { CauseStep } from './explanation.js'
import { historyKey } from './history.js'

/** `steps` is a chain, oldest first. Its first step always stays, because nothing else is known to have caused the second. */
export function withoutEchoes(steps: readonly CauseStep[]): CauseStep[] {
  const kept: CauseStep[] = []
  for (const step of steps) {
    const before = kept.at(-1)
    if (before && kept.length > 1 && isEcho(before, step)) kept[kept.length - 1] = withCauseOf(before, step)
    else kept.push(step)
  }
  return kept
}

function isEcho(cause: CauseStep, effect: CauseStep): boolean {
  if (cause.outside || effect.outside || cause.actor !== effect.actor) return false
  const isSameWork = historyKey(cause.read ?? cause.object) === historyKey(effect.read ?? effect.object)
  // An object's disappearance is news even to the actor that deleted it: it makes room for a pod, or orphans its dependents.
  if (cause.verb === 'deleted' || cause.verb === 'evicted') return isSameWork && effect.trigger?.source?.change !== 'deleted'
  return isSameWork || (cause.verb !== 'created' && cause.verb !== 'removed')
}

function withCauseOf({ trigger, read, basis, fields, afterRestart }: CauseStep, step: CauseStep): CauseStep {
  const { trigger: own, basis: _basis, fields: _fields, ...rest } = step
  const type = own?.type === 'timer' || own?.type === 'retry' ? own.type : trigger?.type
  const followed = basis ?? (fields || !trigger ? read : undefined)
  return {
    ...rest,
    ...(type && { trigger: { ...trigger, type } }),
    ...(followed && { basis: followed }),
    ...(fields && { fields }),
    ...(afterRestart && { afterRestart }),
  }
}
