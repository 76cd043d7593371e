/** Runs the commands of the study guide and the lessons' overview as typed. */
import t from 'tap'
import { docExamples, excerpt } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const timeout = 180_000
t.setTimeout(3 * timeout)

t.test('the guide watches a cluster and asks why', { timeout, skip: noKubectl() }, async (t) => {
  const { sh, up, block } = docExamples(t, 'docs/guides/study.md', { BROWSER: 'true' })
  await up(block('Watch a live cluster', 'sh'))
  t.match((await sh(block('Watch a live cluster', 'sh', 1))).stdout, /^http:.*#token=/)
  await sh(block('Watch a live cluster', 'sh', 2))
  t.match((await sh(block('Ask why', 'sh'))).stdout, excerpt(block('Ask why', 'text')))
  // A person is slower to type the question than the controllers are to react.
  const reacted = `kubectl wait deployment/web --for=jsonpath={.status.updatedReplicas}=2
    kubectl wait pods --field-selector=status.phase=Pending --for=condition=PodScheduled=false`
  t.match((await sh(block('Ask why', 'sh', 1).replace('troupe why', `${reacted}\n$&`))).stdout, excerpt(block('Ask why', 'text', 1)))
})

t.test('the guide replays and steps a seed', { timeout }, async (t) => {
  const { sh, block } = docExamples(t, 'docs/guides/study.md')
  const { stdout, stderr } = await sh(`${block('Replay a seed', 'sh')}test -s run.html`)
  t.match(stdout + stderr, excerpt(block('Replay a seed', 'text')))
  t.match((await sh(block('Replay a seed', 'sh', 1), 6)).stdout, excerpt(block('Replay a seed', 'text', 1)))
  const stepped = await sh(`printf '${block('Step through a run', 'text')}' | ${block('Step through a run', 'sh')}`)
  t.match(stepped.stdout, excerpt(block('Step through a run', 'text', 1)))
  t.match(stepped.stdout, /^replay: troupe sim --seed 7 --schedule '?\d/m)
})

t.test('the guide opens a lesson', { timeout }, async (t) => {
  const { sh, block } = docExamples(t, 'docs/guides/study.md', { BROWSER: 'true' })
  const served = await sh(`exec 3< <(exec ${block('Play a lesson', 'sh')}); head -1 <&3; kill $!`)
  t.match(served.stdout, /^http:.*lost-update/)
})

t.test('the commands of the overview exit as documented', { timeout }, async (t) => {
  const { sh, block } = docExamples(t, 'docs/study/README.md')
  for (const line of block('In a terminal', 'sh').trim().split('\n'))
    await t.resolves(sh(line, line.includes('exits with 6') ? 6 : 0), line)
})
