/** Runs the commands of the kernel's walkthrough as typed. code-links.test.ts checks its links. */
import t from 'tap'
import { docExamples, excerpt } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const timeout = 180_000
t.setTimeout(timeout)

t.test('each command prints what the page shows', { timeout, skip: noKubectl() }, async (t) => {
  const { sh, up, block } = docExamples(t, 'docs/internals/walkthrough.md')
  await up(block('Start a cluster', 'sh'))
  for (const section of ['Apply a Deployment', 'Watch the controllers react', 'Crash an actor', 'Follow the restart']) {
    const { stdout } = await sh(`exec 2>&1\n${block(section, 'sh')}`)
    t.match(stdout, excerpt(block(section, 'text')), section)
  }
})
