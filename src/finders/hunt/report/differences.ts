/** Describes how an object differs from the runs without faults. */

import { bisect } from '../../../base/lists.js'
import { folded } from '../../../faults/verdicts/report/text.js'
import { isLabel, isOfResource, labelPaths } from '../check-output.js'
import { varyingMark } from '../masks/template.js'
import { actionPaths } from '../skipped-actions.js'
import type { Difference } from '../types.js'

type Field = Difference['fields'][number]

const valueLengthMax = 200
const diffLinesMax = 4
const contextLength = 40
const effects: Readonly<Record<Difference['type'], string>> = {
  missing: 'is missing',
  extra: 'should not exist',
  changed: 'differs',
  recreated: 'was deleted and created again',
  transient: 'was created and deleted again',
  regenerated: 'has a generated value that was replaced',
  inconsistent: 'has a copy of a generated value that does not match',
}

const shortened = (value: string): string => (value.length > valueLengthMax ? `${value.slice(0, valueLengthMax)}...` : value)

const skippedActions = [
  [actionPaths.replaced, 'was not replaced'],
  [actionPaths.ran, 'did not run'],
  [actionPaths.renewed, 'was not renewed'],
] as const

/** Such as 'Outside resource b-2 (demo) in buckets leaked'. Undefined for any other difference. */
function resourceHeadline({ object, type, fields }: Difference): string | undefined {
  const [name, original] = [labelPaths.resource, labelPaths.original].map((label) => {
    const field = fields.find(({ path }) => path === label)
    return field && shortened(field.actual ?? field.expected ?? '')
  })
  if (!name || !isOfResource({ object })) return undefined
  const list = object.replace(/^\S+ /, '')
  const resource = `Outside resource ${name}${list === 'resource' ? '' : ` in ${list}`}`
  if (type === 'extra') return original ? `${resource} exists twice: it duplicates ${original}` : `${resource} leaked`
  const paths = fields.filter((field) => !isLabel(field)).map(({ path }) => path)
  return type === 'changed' ? `${resource} is wrong: ${shortened(paths.join(', '))}` : `${resource} ${effects[type]}`
}

export function headline({ object, type, fields }: Difference): string {
  const ofResource = resourceHeadline({ object, type, fields })
  if (ofResource) return ofResource
  const skipped = skippedActions.find(([path]) => fields[0]?.path.endsWith(path))
  if (skipped) return `${object} ${skipped[1]}`
  if (object.endsWith('*') && (type === 'extra' || type === 'missing')) return `${object}: too ${type === 'extra' ? 'many' : 'few'} objects`
  return `${object} ${effects[type]}`
}

/** Drops the common start of two long values, so that their first difference is shown. A varying part matches anything. */
function fromDifference(field: Field): Field {
  const { expected = '', actual = '' } = field
  if (Math.min(expected.length, actual.length) === 0 || Math.max(expected.length, actual.length) <= valueLengthMax) return field
  let inExpected = 0
  let inActual = 0
  for (const [index, part] of expected.split(varyingMark).entries()) {
    const find = (length: number): number => actual.indexOf(part.slice(0, length), inActual)
    const length = bisect(0, part.length, (at) => find(at + 1) < 0 || (index === 0 && find(at + 1) > 0))
    inActual = find(length) + length
    inExpected += length + (index > 0 ? varyingMark.length : 0)
    if (length < part.length) break
  }
  const from = (text: string, at: number): string => (at > valueLengthMax / 2 ? `...${text.slice(at - contextLength)}` : text)
  return { ...field, expected: from(expected, inExpected), actual: from(actual, inActual) }
}

/** `-` is the run without faults, and `+` the run with the fault. */
export function diffLines({ fields }: Difference): string[] {
  const shown = fields.filter(({ path }) => path !== labelPaths.resource && path !== labelPaths.original)
  return shown
    .map(fromDifference)
    .flatMap(({ path, expected, actual }) => [
      ...(expected ? [`- ${path}: ${shortened(expected)}`] : []),
      ...(actual ? [`+ ${path}: ${shortened(actual)}`] : []),
    ])
}

/** If they do not all fit, the last line names the other fields that differ. */
export function firstDiffLines(difference: Difference): string[] {
  const lines = folded(diffLines(difference), diffLinesMax, 0)
  const isShown = (path: string): boolean => lines.some((line) => line.startsWith(`${path}: `, 2))
  const others = difference.fields.filter((field) => difference.type === 'changed' && !isLabel(field) && !isShown(field.path))
  return others.length > 0 ? lines.with(-1, `${lines.at(-1)} Also wrong: ${shortened(others.map(({ path }) => path).join(', '))}`) : lines
}
