/** A sequence is named `SEED/pod/NUMBER`, or `SEED/simulated/NUMBER` if it runs on a simulated node. Its name seeds all its choices. */
import { createRandom } from '../../../src/base/random.js'
import { deletion, freeSteps, type Step, stepKinds } from './steps.js'
import { restartPolicy, type Trait, traitKinds } from './traits.js'

export interface Sequence {
  readonly name: string
  readonly isSimulated: boolean
  readonly traits: readonly Trait[]
  readonly steps: readonly Step[]
}

/** `count` real sequences, and half as many simulated ones. */
export function sequenceNames(seed: string, count: number): string[] {
  const of = (kind: string, length: number) => Array.from({ length }, (_, i) => `${seed}/${kind}/${i}`)
  return [...of('pod', count), ...of('simulated', Math.floor(count / 2))]
}

export function sequenceNamed(name: string): Sequence {
  const kind = /^.+\/(pod|simulated)\/\d+$/.exec(name)?.[1]
  if (!kind) throw new Error(`"${name}" is not SEED/pod/NUMBER or SEED/simulated/NUMBER`)
  const isSimulated = kind === 'simulated'
  const random = createRandom(name)
  const isPossible = ({ needsProgram }: Trait | Step) => !(isSimulated && needsProgram)
  const traits = [restartPolicy(random)]
  for (const length = random.between(3, 5); traits.length < length;) traits.push(...[random.pick(traitKinds)(random)].filter(isPossible))
  const invited = traits.flatMap(({ invites }) => (invites && random.chance(0.8) ? stepKinds[invites.step](random, invites) : []))
  const free = Array.from({ length: random.between(0, 2) }, () => stepKinds[random.pick(freeSteps)](random, {}))
  const steps = [...random.shuffle(invited), ...free].filter(isPossible).slice(0, 3)
  return { name, isSimulated, traits, steps: [...steps, deletion(random)] }
}
