/** Follows the chaos guide with its small application, as typed. The application has a fixed NodePort. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'
import { enterOwnNetwork } from '../support/own-network.js'

const timeout = 900_000
t.setTimeout(timeout)
await enterOwnNetwork()

t.test('from the first plan to CI', { timeout, skip: noKubectl() }, async (t) => {
  const { sh, block, dir } = docExamples(t, 'docs/guides/chaos.md')
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8')
  const withoutFigures = (text: string): string => text.replace(/\d[\d.]*( ?m?s\b)?/g, 'N').replace(/ +/g, ' ')
  async function printsWhatIsShown(heading: string, exitCode: number): Promise<void> {
    const { stdout } = await sh(block(heading, 'sh'), exitCode)
    for (const line of block(heading, 'text').split(/\n|\.\.\./))
      if (line.trim()) t.match(withoutFigures(stdout), withoutFigures(line.trim()), line.trim())
  }

  await sh(block('Deploy an application', 'sh'))
  await printsWhatIsShown('Run a plan', 0)
  t.match(read('report.html'), />Passed</)
  await printsWhatIsShown('Measure outages with a probe', 6)
  t.match((await sh(block('Measure outages with a probe', 'sh', 1))).stdout, /^Outcome: passed/m)
  await printsWhatIsShown('Rehearse a rollout or a drain', 0)
  await printsWhatIsShown('Check your data with a client', 6)
  t.match(read('histories/numbers.jsonl'), /"f":"read"/)
  await printsWhatIsShown('Search for a failure', 6)
  await sh('troupe chaos validate *.shrunk.json')
  await sh(block('Run it in CI', 'sh'))
  t.match(read('junit.xml'), /<testsuite name="restart" tests="\d+" failures="0"/)
})
