/**
 * The part of the benchmark that needs its own network. It observes the changes of one application on a live cluster, and saves the
 * results. Its arguments are the application's group folder, its name, and the options as JSON.
 */
import { applicationsIn } from './applications.js'
import { describeChange, withChange } from './changes.js'
import { startJudge } from './live.js'
import { changesOf, isScored, type Options, resultsOf } from './results.js'

const [folder, name, json] = process.argv.slice(2) as [string, string, string]
const options: Options = JSON.parse(json)
const application = applicationsIn(folder).find((one) => one.name === name)
if (!application) throw new Error(`${folder} has no application ${name}`)
const { labels, ofBuild } = resultsOf(options)

let started: Awaited<ReturnType<typeof startJudge>> | undefined
const start = async () => (started ??= await startJudge(application, options.programFile))
try {
  await ofBuild(`live-${name}`, async () => (await start()).unchanged)
  for (const change of changesOf(application, options)) {
    const observe = async () => {
      const { judge } = await start()
      const began = performance.now()
      const seen = await judge(withChange(application.objects, change))
      const seconds = ((performance.now() - began) / 1000).toFixed(1)
      process.stderr.write(`${seen.label} in ${seconds} s | ${describeChange(application.objects, change)}\n`)
      return { ...seen, build: options.build }
    }
    const first = await labels(change.id, observe)
    if (options.isLabelsOnly || !isScored(change, first, options)) continue
    // A failure is always installed a second time, which must confirm the label.
    await ofBuild(`live-${change.id}`, () => (first.label === 'harmless' && first.build === options.build ? first : observe()))
  }
} finally {
  await started?.stop()
}
