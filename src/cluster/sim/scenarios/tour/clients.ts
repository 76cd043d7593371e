/**
 * The tour's share of the competing clients (faults/contention/). One lists and watches pods, and its events are compared with the changes
 * in the store. Others run a few rounds on ConfigMaps, whose histories must be linearizable.
 */
import { type Obligation, unmeasured } from '../../../../base/obligations.js'
import type { Arena } from '../../../../faults/contention/arena.js'
import { podNode } from '../../../../faults/contention/kinds.js'
import { Round, type RoundResult } from '../../../../faults/contention/round.js'
import { Watchers } from '../../../../faults/contention/watchers.js'
import { counters, createsAndDeletes } from '../../../../faults/contention/write-contests.js'
import type { ObjectEvent } from '../../../../faults/verdicts/invariants/observed.js'
import type { Violation } from '../../../../faults/verdicts/invariants/violation.js'
import type { ApiObject } from '../../../../kubernetes/client/resources.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { namespace } from './objects.js'

export interface CheckedClients {
  /** Resolves when the writers finish. */
  readonly written: Promise<unknown>
  /** Records a change in the store. */
  changed(event: ObjectEvent): void
  /** Returns the violations in the recorded history, and reports how much of it was checked. */
  violations(onMeasured?: (obligation: Obligation) => void): readonly Violation[]
}

/** Starts the clients. The watcher runs until `signal` aborts. */
export function startClients({ client, context }: ScenarioContext, injectedCodes: readonly number[], signal: AbortSignal): CheckedClients {
  const arena: Arena = {
    clock: context.clock,
    namespace,
    connect: () => client,
    pauseMs: 100,
    isExcused: (code: number) => injectedCodes.includes(code),
    signal,
  }
  const watchers = new Watchers({ ...arena, pauseMs: 1_000 }, podNode)
  context.spawn('watcher', () => watchers.run('watcher', context.random.fork('watcher')))
  const rounds: RoundResult[] = []
  const running = [counters, createsAndDeletes, createsAndDeletes].map(async (contest, i) => {
    const id = `round-${i + 1}`
    rounds.push(await new Round(arena, contest, id, context.random.fork(id), { isEnding: () => signal.aborted }).run())
  })
  return {
    written: Promise.all(running),
    changed({ type, object }) {
      if (object.kind === 'Pod') watchers.changed({ type, ...watchers.versionOf(object as ApiObject) })
    },
    violations(onMeasured) {
      const measured = rounds.flatMap(({ operations }) => operations).filter(({ outcome }) => outcome === 'ok').length
      onMeasured?.({ measured, met: `linearizability of ${measured} successful operations`, unmet: 'No client operation succeeded' })
      for (const { doubt } of rounds) if (doubt) onMeasured?.(unmeasured(doubt))
      return [...rounds.flatMap(({ violation }) => violation ?? []), ...watchers.violations()]
    },
  }
}
