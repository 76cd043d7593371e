/** How long a simulated actor takes to start. */
import type { Random } from '../../base/random.js'

/** Typical times from a kill until the actor is ready again on threads. The benchmark `both-modes` measures them on a given machine. */
const medianMs: Readonly<Record<string, number>> = { 'store-replica': 75, apiserver: 230, scheduler: 30, kubelet: 40 }
const controllerMedianMs = 13
/** It reaches time-outs and back-offs, and still leaves a wait of 30 s enough time. */
const longRestart = { chance: 0.1, lowMs: 1_000, highMs: 10_000 }

const logUniform = (random: Random, low: number, high: number): number => low * (high / low) ** random.float()

export const startMs = (random: Random): number => random.between(15, 40)

/** For an actor that was killed or has crashed. */
export function restartMs(role: string, random: Random): number {
  if (random.chance(longRestart.chance)) return logUniform(random, longRestart.lowMs, longRestart.highMs)
  const median = medianMs[role] ?? controllerMedianMs
  return logUniform(random, median / 2, median * 2)
}
