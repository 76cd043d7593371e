/** Turns an adversary's plans into the runners of tests. One kind samples random attacks, and the other tries every sequence of moves. */
import { canonical } from '../../user-actors/values.js'
import { steer } from '../steer.js'
import type { LabTest, Runner, SteeredRun } from '../types.js'
import { Adversary, type ElectionStyle } from './adversary.js'
import { without } from './cluster.js'
import type { Network } from './network.js'

/** One action of the adversary. It resolves with false if the action was impossible, as when a candidate cannot win. */
export type Move = (adversary: Adversary) => Promise<unknown>

/** The moves to choose from at each stage. */
export type Plan = readonly (readonly Move[])[]

/** The election styles that styleOf() tries, cheapest first. */
const styles: readonly ElectionStyle[] = [
  { attempts: 2, isSticky: false },
  { attempts: 3, isSticky: true },
  { attempts: 8, isSticky: false },
  { attempts: 8, isSticky: true },
].flatMap((style) => [false, true].map((repliesByTimer) => ({ ...style, repliesByTimer })))

/**
 * Tests whether the adversary's style works for this solution. The adversary must be able to replace a leader that no server has heard
 * from, to re-elect that leader, and to replace it again once every server follows it.
 */
async function rehearse(adversary: Adversary): Promise<boolean> {
  const voters = without(adversary.servers, 's1', 's2')
  for (const candidate of ['s1', 's2', 's1']) if (!(await adversary.elect(candidate, voters))) return false
  for (let i = 0; i < 3; i++) await adversary.replicate('s1', ['s2', ...voters])
  return adversary.elect('s2', voters)
}

async function styleOf(start: SteeredRun): Promise<ElectionStyle> {
  for (const style of [...styles, ...styles.map((one) => ({ ...one, ignoresOldLeaders: true }))])
    if (await rehearse(new Adversary(start.fork(), style))) return style
  start.skip('some changes of leader, because the grader could not get the servers of its choice elected')
  const patient: ElectionStyle = { attempts: 8, isSticky: true, repliesByTimer: false }
  const adversary = new Adversary(start.fork(), patient)
  return { ...patient, repliesByTimer: !(await adversary.elect('s1', without(adversary.servers, 's1'))) }
}

const runnerOf = (search: Move): Runner =>
  steer(async (run, notes) => {
    if (!notes.has('style')) notes.set('style', await styleOf(run))
    const adversary = new Adversary(run, notes.get('style') as ElectionStyle)
    await search(adversary)
    await finish(adversary)
    return adversary.network.run
  })

type Search = Pick<LabTest, 'seeds' | 'runner' | 'scope'>

/**
 * Makes `tries` random attacks for each seed. The invariants are checked in all of them, but the scenario's final checks, which are slower,
 * follow only the last attack.
 */
export function sampling(attacks: readonly Move[], seeds: number, tries = 1): Search {
  const runner = runnerOf(async (adversary) => {
    const { network, random } = adversary
    const first = network.save()
    for (let i = 0; i < tries && !network.run.outcome; i++) {
      network.restore(first)
      network.noise = { hold: random.pick([0, 0.1, 0.4]), copy: random.pick([0, 0, 0.1, 0.5]), interrupt: random.pick([0, 0, 0.1, 0.4]) }
      await random.pick(attacks)(adversary)
    }
  })
  return { seeds, runner, scope: `No failure in ${seeds * tries} random attacks. They are a sample, not a proof.` }
}

/** An attack that takes a random move at each stage. */
export function anyPathOf(plan: Plan): Move {
  return async (adversary) => {
    for (const moves of plan) await adversary.random.pick(moves)(adversary)
  }
}

/**
 * Two states have the same key if each actor has had the same inputs since it started, and the same messages are in flight and kept back.
 */
function stateKey(network: Network): string {
  const old = network.old().map(({ from, to, method, value }) => canonical([from, to, method, value]))
  return `${network.run.fingerprint} | ${old.sort()}`
}

/** Searches all paths through a plan, depth first. A path gets the scenario's checks only if its last move is `finish`. */
export function everyPathOf(plan: Plan, scope: string): Search {
  const runner = runnerOf(async (adversary) => {
    const { network } = adversary
    const seen = new Set<string>()
    const findsFailure = async (stage: number): Promise<boolean> => {
      const here = network.save()
      for (const move of plan[stage] ?? []) {
        network.restore(here)
        const isPossible = (await move(adversary)) !== false
        if (network.run.outcome && network.run.outcome !== 'passed') return true
        if (!isPossible || stage + 1 === plan.length) continue
        const isNew = seen.size < seen.add(`${stage} ${stateKey(network)}`).size
        if (isNew && (await findsFailure(stage + 1))) return true
      }
      return false
    }
    await findsFailure(0)
  })
  return { seeds: 1, runner, scope }
}

export const finish: Move = ({ network }) => network.finish()
export const nothing: Move = async () => {}
export const crashAll: Move = ({ network, servers }) => network.crash(...servers)
