/** The grader of each short lab fails every mutant of its reference solution, except those that are still correct. */
import t from 'tap'
import { labs } from '../../src/study/labs/catalog.js'
import { runWithEchoes } from '../../src/study/labs/echoes.js'
import { runAgainstPaxos } from '../../src/study/labs/paxos-adversary.js'
import { firstFailure, solutionOf } from '../support/labs.js'
import { mutantsOf } from './mutate.js'

/** The mutants that get the full score, and why they deserve it. */
const survivors = {
  'exactly-once': {},
  'primary-backup': {
    'replicate: view.number === number ⇒ true':
      'A replaced primary keeps sending copies with the old view number. The backup takes them only while it is still in that view.',
    'copy: copy.state.version > state.version ⇒ copy.state.version >= state.version':
      'A backup has one primary, so equal versions are equal states.',
    'copied: wait.number === number ⇒ true':
      'A server is the primary of only one view, so all its waits and acknowledgements have that number.',
    'copied: !isDone(wait) ⇒ false':
      "A forgotten wait sends no reply, and the client repeats its request. The view's wait is the oldest, so any acknowledgement ends it.",
  },
  paxos: {
    'promise: accepted.ballot > round.highest ⇒ accepted.ballot >= round.highest': 'A ballot has only one value.',
    'prepare: ballot <= promised ⇒ ballot < promised': 'Only its own proposer repeats a ballot, and it counts each acceptor once.',
    'accept: proposal.ballot < promised ⇒ proposal.ballot !== promised':
      'Refusing is always safe, and the majority that promised this ballot still accepts it.',
  },
}

const timeout = 600_000
t.setTimeout(labs.length * timeout)

for (const lab of labs.filter(({ name }) => name in survivors))
  t.test(lab.name, { timeout }, async (t) => {
    // The first test is the cheapest, and these two networks catch the most.
    const tests = [
      ...new Set([lab.tests[0], ...lab.tests.filter(({ runner }) => runner === runWithEchoes || runner === runAgainstPaxos), ...lab.tests]),
    ]
    const reference = solutionOf(lab.name)
    const survived = []
    t.equal((await firstFailure(tests, reference))?.summary, undefined, 'the reference passes')
    for (const { name, code } of mutantsOf(reference)) {
      const failure = await firstFailure(tests, code)
      if (failure) t.ok(failure.counterexample, `${name}: ${failure.test}: ${failure.summary}`)
      else survived.push(name)
    }
    t.strictSame(survived, Object.keys(survivors[lab.name]), 'exactly the explained mutants survive')
  })
