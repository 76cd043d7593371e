/** The watch of one resource stalls just before a write, while the other watches run. Then it delivers everything in order. */
import { count } from '../../../faults/verdicts/report/parts.js'
import { isOfResource } from '../observer.js'
import { eventsOf, type Recording, survivorsOf, type Write } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { LagPoint } from '../types.js'
import { type Candidate, type Fault, type Injector, isText, type Learned, type RunControl, untilStaleWorkIsDone } from './fault.js'
import { beforeWriteAt, commonWrites, type Placed, placeFields } from './places.js'
import { allWatches, countVisible, freezeWatches } from './withheld.js'

export const laggingCache: Fault<LagPoint> = { fields: { ...placeFields, resource: isText }, effect: 'events delayed', points, inject }

/** One watch for each watched resource. */
function watchesOf(run: Recording): ClientRequest[] {
  return [...new Map(allWatches(run).map((request) => [request.qualified, request])).values()]
}

/** A cache stalls at the first write of each kind to its own resource, or else at the first write of a change that affects it. */
function points({ runs, testbed, note }: Learned): Candidate<LagPoint>[] {
  const watches = watchesOf(runs[0])
  if (watches.length === 0) note('No lagging-cache points: the operator opened no watch.')
  const writes = commonWrites({ runs, testbed })
  return runs[0].changes.flatMap((_, i) => {
    const inChange = writes.filter(({ place }) => place.change === i + 1)
    const firsts = inChange.filter((one) => one === inChange.find(({ place }) => place.request === one.place.request))
    const events = eventsOf(runs[0], i + 1)
    const placesFor = (watch: ClientRequest): Placed<Write>[] => {
      const own = firsts.filter(({ exchange }) => exchange.request.qualified === watch.qualified)
      const alike = allWatches(runs[0]).filter(({ qualified }) => qualified === watch.qualified)
      const delaysEvents = ({ exchange }: Placed<Write>): boolean =>
        countVisible(events.slice(Math.max(0, events.indexOf(exchange.event))), alike) > 0
      return (own.length > 0 ? own : firsts.slice(0, 1)).filter(delaysEvents)
    }
    return watches.flatMap((watch) =>
      placesFor(watch).map(
        ({ place, text }): Candidate<LagPoint> => ({
          description: `The cache of ${watch.qualified} lags from ${text}`,
          point: { fault: 'lagging-cache', ...place, resource: watch.qualified },
        }),
      ),
    )
  })
}

function inject(point: LagPoint, run: RunControl): Injector {
  let delayed = 0
  async function lag(heal: () => Promise<number>): Promise<void> {
    await untilStaleWorkIsDone(run, run.settleMs / 2)
    await triggerOtherWatches(point, run)
    await untilStaleWorkIsDone(run, run.settleMs, run.pauseMsIn(point.change))
    // After a crash or a lost response, an operator cannot know what it created. It may then remove a duplicate later.
    if (!run.hasSeveralFaults) checkDuplicates(point.change, run)
    delayed = await heal()
    run.acted(`The cache of ${point.resource} caught up`)
  }
  const hooks = beforeWriteAt(point, run, async () => {
    const heal = await freezeWatches(run, { verb: ['read'], resource: [point.resource] })
    run.acted(`The watch of ${point.resource} stopped delivering events`)
    run.hold(lag(heal))
  })
  return { ...hooks, measure: () => delayed }
}

/** A lagging cache does harm only if the operator reconciles again, which in a real cluster any event or resync causes. */
async function triggerOtherWatches({ change, resource }: LagPoint, run: RunControl): Promise<void> {
  const { observer, read } = run.testbed
  const others = watchesOf(run).filter(({ qualified }) => qualified !== resource)
  const names = run.changes[change - 1]?.names ?? []
  const written = new Set(run.writes.map(({ event }) => event.key))
  for (const event of survivorsOf(run.events)) {
    const isInvolved = written.has(event.key) || names.includes(event.object.metadata.name)
    if (isInvolved && read(event.object) && others.some((watch) => isOfResource(watch, event))) await observer.touchKey(event.key)
  }
}

/** The operator may delete duplicates once it sees them, so the end state can be right. */
function checkDuplicates(change: number, run: RunControl): void {
  const created = ({ writes }: Recording): Write[] => writes.filter((write) => write.change === change && write.event.type === 'ADDED')
  const countIn = (recording: Recording, kind: string): number =>
    new Set(created(recording).flatMap(({ event }) => (event.object.kind === kind ? [event.key] : []))).size
  for (const kind of new Set(created(run).map(({ event }) => event.object.kind))) {
    const actual = countIn(run, kind)
    const expected = Math.max(...run.references.map((reference) => countIn(reference, kind)))
    if (actual > expected) run.fail('Duplicates', `The operator created ${count(actual, 'object')} of kind ${kind} instead of ${expected}`)
  }
}
