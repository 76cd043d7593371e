/**
 * Replays validation cases recorded from kube-apiserver 1.36. Each case applies one change to a valid object. test/kubernetes/apiserver/*-kinds.json
 * holds the cases by title, as pairs of a merge patch and the error message ('' if accepted). Values that differ between runs, such as keys
 * and times, appear as placeholders: `{{anchor}}`.
 */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { applyMergePatch } from '../../src/kubernetes/api/patch/merge-patch.js'
import type { ResourceHarness } from './resource-harness.js'

type Refusal = readonly [change: object, said: string]

const directory = resolve(import.meta.dirname, '../../../test/kubernetes/apiserver')
const recorded: Readonly<Record<string, readonly Refusal[]>> = Object.assign(
  {},
  ...['early', 'certificate', 'workload'].map((name) => JSON.parse(readFileSync(`${directory}/${name}-kinds.json`, 'utf8'))),
)

/** Sends each changed object as a dry run, and returns the actual and the expected messages. */
export async function refusals(
  title: string,
  harness: Pick<ResourceHarness, 'ask'>,
  [method, path]: readonly ['POST' | 'PUT', string],
  good: object,
  values: Readonly<Record<string, string>> = {},
): Promise<{ readonly said: readonly Refusal[]; readonly expected: readonly Refusal[] }> {
  const expected = recorded[title]
  if (!expected) throw new Error(`Nothing is recorded of "${title}"`)
  const filled = (text: string): string => text.replace(/\{\{(.+?)\}\}/g, (_, name: string) => JSON.stringify(values[name]).slice(1, -1))
  const said: Refusal[] = []
  for (const [change] of expected) {
    const changed = applyMergePatch(good, JSON.parse(filled(JSON.stringify(change))) as object)
    const { body, code } = await harness.ask(method, `${path}?dryRun=All`, changed)
    said.push([change, code < 300 ? '' : String(body.message).replace(/^.*? is invalid: /s, '')])
  }
  return { said, expected: expected.map(([change, words]) => [change, filled(words)]) }
}
