/** Reports the objects other than unready workloads that keep a wave of Argo CD from finishing. */
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isKind, scales, valueAt } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Wave } from '../rehearsal-spec.js'
import type { FieldPath } from '../types.js'
import type { Progress } from './progress.js'

interface Blocker {
  readonly field: FieldPath
  readonly state: string
  readonly remedy: string
}

const waveField = ['metadata', 'annotations', 'argocd.argoproj.io/sync-wave']

function unhealthy({ run, release }: Progress, written: KubeObject): Blocker | undefined {
  const live = run.live(written)
  if (!live) return undefined
  if (isKind(live, 'PersistentVolumeClaim') && valueAt(live, 'status', 'phase') === 'Pending')
    return {
      field: waveField,
      state: 'stays Pending',
      remedy: 'Put it in the wave of the first workload that mounts it, or use a class that binds at once.',
    }
  const [pause] = [isKind(live, 'apps/Deployment') ? 'paused' : [], isKind(live, 'batch/Job') ? 'suspend' : []].flat()
  if (pause && valueAt(live, 'spec', pause)) return { field: ['spec', pause], state: 'is suspended', remedy: 'Move it to the last wave.' }
  if (release.active.some((target) => scales(written, target) && !run.live(target)))
    return { field: waveField, state: 'has no target yet', remedy: 'Put it in the wave of its target, or in a later one.' }
  return undefined
}

function undeleted(run: Rehearsal, pruned: KubeObject): Blocker | undefined {
  if (!isKind(pruned, 'PersistentVolumeClaim') || !run.live(pruned)) return undefined
  return { field: waveField, state: 'is pruned while a pod still uses it', remedy: 'Set the sync option PruneLast=true.' }
}

export async function awaitWave(progress: Progress, { name, written, pruned }: Wave): Promise<void> {
  const { run } = progress
  const blocked = () =>
    [
      ...written.map((object) => ({ object, blocker: unhealthy(progress, object) })),
      ...pruned.map((object) => ({ object, blocker: undeleted(run, object) })),
    ].flatMap(({ object, blocker }) => (blocker ? { object, ...blocker } : []))
  if (blocked().length === 0) return
  run.rest.noteProgress()
  if (await run.rest.wait(() => blocked().length === 0)) return
  for (const { object, field, state, remedy } of blocked())
    run.ledger.add({
      rule: 'sync-failed',
      object,
      field,
      remedy,
      message: `${describeObject(object)} ${state}, so Argo CD never finishes ${name}.`,
    })
}
