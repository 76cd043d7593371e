/** The guide to checking manifests, run as typed. */
import t from 'tap'
import { docExamples, excerpt } from '../support/doc-examples.js'

t.test('the guide finds the outage, and its repair passes', async (t) => {
  const { sh, block } = docExamples(t, 'docs/guides/manifests.md')
  t.match((await sh(block('Find a problem', 'sh'), 6)).stdout, excerpt(block('Find a problem', 'text')))
  t.match((await sh(block('Repair it', 'sh'))).stdout, 'Outcome: passed')
})
