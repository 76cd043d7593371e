/**
 * A case is a folder named `SEED-NUMBER` with two versions of a chart: one to install, and one to upgrade to. The case's name and the set
 * of charts determine which chart it uses and how that is edited.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createRandom, type Random } from '../../../src/base/random.js'
import { Draft } from './draft.js'
import { annotate, workloadKinds } from './edits/edit.js'
import { fieldEdits } from './edits/fields.js'
import { hookEdits } from './edits/hooks.js'
import { objectEdits } from './edits/objects.js'
import { type Helm, helmOutput, releaseName } from './helm.js'

const edits = [...objectEdits, ...hookEdits, ...fieldEdits].flatMap((edit) => Array(edit.weight).fill(edit))

export type Case = ReturnType<typeof caseIn>

/** Returns the paths of the case `name` in the folder `out`. */
export function caseIn(out: string, name: string) {
  const folder = join(out, name)
  return {
    name,
    folder,
    installed: join(folder, 'a'),
    upgraded: join(folder, 'b'),
    values: join(folder, 'values.yaml'),
    /** Objects that the chart's Jobs would create if they ran. Only the live cluster gets them. */
    supplied: join(folder, 'live.yaml'),
    /** A description of the edit. This file is written last, so a case that has it is complete. */
    description: join(folder, 'edit.txt'),
  }
}

export function chartsIn(folder: string): string[] {
  const charts = readdirSync(folder).filter((name) => existsSync(join(folder, name, 'Chart.yaml')))
  if (charts.length === 0) throw new Error(`${folder} contains no chart folders`)
  return charts.sort().map((name) => join(folder, name))
}

function editRandomly(installed: Draft, upgraded: Draft, random: Random): string {
  for (;;) {
    const [edit, seed] = [random.pick(edits), random.uint32()]
    const description = edit.apply(upgraded, createRandom(seed), true)
    if (!description) continue
    const [inBoth, rolls] = [random.chance(edit.inBoth), random.chance(0.75)]
    if (inBoth) edit.apply(installed, createRandom(seed), false)
    if (rolls) for (const { spec } of upgraded.objects(...workloadKinds)) annotate(spec.template, { 'example.com/version': '2' })
    return `${description} (${inBoth ? 'both versions' : 'upgrade only'}${rolls ? ', new pod templates' : ''})`
  }
}

/** Writes the case's folder. The case's number selects the chart, in rotation. With the seed `unedited`, the chart is not edited. */
export function writeCase(target: Case, charts: string[], helm: Helm): void {
  const [, seed, number] = /^(.+)-(\d+)$/.exec(target.name)
  const chart = charts[Number(number) % charts.length]
  const { folder, values } = target
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  writeFileSync(values, existsSync(`${chart}.values.yaml`) ? readFileSync(`${chart}.values.yaml`) : '{}\n')
  const rendered = helmOutput(helm.path, ['template', releaseName, chart, '--values', values, '--skip-tests', '--kube-version=1.36.0'])
  const [installed, upgraded] = [new Draft(rendered), new Draft(rendered)]
  if (installed.objects().length === 0) throw new Error(`${chart} has no objects of its own to edit`)
  const description = seed === 'unedited' ? 'no edit' : editRandomly(installed, upgraded, createRandom(`chart ${target.name}`))
  installed.write(chart, target.installed)
  upgraded.write(chart, target.upgraded)
  if (existsSync(`${chart}.live.yaml`)) writeFileSync(target.supplied, readFileSync(`${chart}.live.yaml`))
  writeFileSync(target.description, `${basename(chart)}: ${description}\n`)
}
