/** Orders a sync as Argo CD does: by phase, and then by wave. */
import { grouped } from '../../../base/lists.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import { isKind, isWorkload } from '../objects.js'
import type { Action } from '../rehearsal-spec.js'
import { affectsPods } from './entries.js'
import { cleanUp, creation, deletion, type Phase, phases, phasesOf, waveOf } from './hooks.js'
import type { PolicyOf } from './sync-policy.js'

interface Task {
  readonly object: KubeObject
  readonly phase: Phase
  readonly wave: number
  readonly isPrune?: true
}

export function argoActions(objects: readonly KubeObject[], pruned: readonly KubeObject[], policyOf: PolicyOf | undefined): Action[] {
  const writes = objects.flatMap((object) =>
    phasesOf(object, ['install', 'upgrade']).map((phase): Task => ({ object, phase, wave: waveOf(object) })),
  )
  const tasks = [...writes, ...pruneTasks(pruned, writes, policyOf)]
  tasks.sort((a, b) => phases.indexOf(a.phase) - phases.indexOf(b.phase) || a.wave - b.wave)
  const waves = [...grouped(tasks, ({ phase, wave }) => `wave ${wave} of the phase ${phase}`)]
  const actions = waves.flatMap(([name, members], i) => {
    const isAwaited = i < waves.length - 1 || (i > 0 && members.some(({ object }) => isHook(object)))
    return waveActions(name, members, isAwaited, policyOf)
  })
  return [...actions, ...cleanUp(objects.filter(affectsPods))]
}

/** The objects are pruned in the reverse order of their waves. */
function pruneTasks(pruned: readonly KubeObject[], writes: readonly Task[], policyOf: PolicyOf | undefined): Task[] {
  const waves = [...new Set(pruned.map(waveOf))].sort((a, b) => a - b)
  const afterLast = 1 + Math.max(0, ...waves, ...writes.flatMap(({ phase, wave }) => (phase === 'Sync' ? wave : [])))
  return pruned.map((object) => {
    const reversed = waves.at(-1 - waves.indexOf(waveOf(object))) ?? 0
    return { object, phase: 'Sync', wave: policyOf?.(object).isPrunedLast ? afterLast : reversed, isPrune: true }
  })
}

/** If `isAwaited`, Argo CD goes on only when the wave's objects are healthy, and those that it prunes are gone. */
function waveActions(name: string, tasks: readonly Task[], isAwaited: boolean, policyOf: PolicyOf | undefined): Action[] {
  const written = tasks.flatMap(({ object, isPrune }) => (isPrune || !affectsPods(object) ? [] : object))
  const pruned = tasks.flatMap(({ object, isPrune }) => (isPrune ? object : []))
  const wait: Action = {
    type: 'wait',
    objects: written.filter((one) => isWorkload(one) && !isKind(one, 'batch/CronJob')),
    description: `Argo CD waits for it in ${name}`,
    ...(isAwaited && { wave: { name, written, pruned } }),
  }
  return [...creation(written, policyOf), ...pruned.map(deletion), wait]
}
