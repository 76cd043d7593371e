/** Saves and prints the result of `troupe hunt`, or of `troupe merge` on hunts. */
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { htmlOf } from '../faults/verdicts/report/html.js'
import { junitOf } from '../faults/verdicts/report/junit.js'
import type { Report } from '../faults/verdicts/report/model.js'
import { huntReport, plansOf } from '../finders/hunt/report/report.js'
import type { HuntResult } from '../finders/hunt/types.js'
import { writeText } from '../kernel/trace/drivers/save.js'
import { toYaml } from '../kubernetes/api/codec/yaml-text.js'
import { note, type PrintFlags, printReport, reportFileBlock } from './report-output.js'

interface HuntOutputOptions {
  /** The plans are written beside it. A replay has none, so that the files of the hunt that it came from stay. */
  readonly resultFile: string | undefined
  /** `isSaved` is true for the reports that go into files, as the JSON usually does. */
  replayCommand(planFile: string, result: HuntResult, isSaved: boolean): string
}

export class HuntOutput {
  readonly #options: HuntOutputOptions
  /** The plan files of the last call of save(). */
  #planFiles: readonly string[] = []

  constructor(options: HuntOutputOptions) {
    this.#options = options
  }

  /** It is called again with each later result of the same hunt. */
  async save(result: HuntResult, htmlFile: string | undefined, junitFile: string | undefined): Promise<void> {
    const { resultFile } = this.#options
    if (resultFile) {
      await writeText(resultFile, JSON.stringify(result))
      await this.#savePlans(result)
    }
    const report = this.#reportOf(result, true)
    if (htmlFile) await writeText(htmlFile, htmlOf(report))
    if (junitFile) await writeText(junitFile, junitOf(report))
  }

  print(result: HuntResult, flags: PrintFlags & { readonly quiet?: boolean }, htmlFile: string | undefined): void {
    printReport(this.#reportOf(result, flags.json === true), result, flags, [reportFileBlock(htmlFile)])
    if (flags.json && htmlFile && !flags.quiet) note(`Report: ${htmlFile}`)
  }

  async #savePlans(result: HuntResult): Promise<void> {
    const plans = new Map([...plansOf(result)].map(([name, plan]) => [this.#planFileOf(name), plan]))
    for (const [file, plan] of plans) await writeText(file, toYaml(plan))
    // Two findings can turn out to be one, and an unconfirmed failure can get a result.
    for (const file of this.#planFiles) if (!plans.has(file)) await rm(file, { force: true })
    this.#planFiles = [...plans.keys()]
  }

  #planFileOf(name: string): string {
    return join(dirname(this.#options.resultFile ?? ''), `${name}.yaml`)
  }

  #reportOf(result: HuntResult, isSaved: boolean): Report {
    return huntReport(result, (name) => this.#options.replayCommand(this.#planFileOf(name), result, isSaved))
  }
}
