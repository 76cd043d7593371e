/** Where the programs and source of Flux and Argo CD are. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseYamlDocuments } from '../../../src/kubernetes/api/codec/yaml.js'
import { missingGitOps } from './missing.js'

const bin = process.env['TROUPE_GITOPS_BIN']
const source = process.env['TROUPE_GITOPS_SOURCE']

export const programPath = (name: string): string => join(bin, name)
export const sourcePath = (...parts: string[]): string => join(source, ...parts)

/** The reason to skip a test that reads these checkouts, or false. */
export function noSource(...checkouts: string[]): string | false {
  if (!source) return missingGitOps
  const missing = checkouts.find((name) => !existsSync(sourcePath(name)))
  return missing !== undefined && `TROUPE_GITOPS_SOURCE has no ${missing}`
}

/** The reason to skip a test that runs these programs, or false. */
export function noPrograms(names: readonly string[]): string | false {
  if (!bin) return missingGitOps
  const missing = names.find((name) => !existsSync(programPath(name)))
  return missing === undefined ? noSource() : `TROUPE_GITOPS_BIN has no ${missing}`
}

/** The CRDs in a folder of a checkout. */
export const definitionsIn = (folder: string) =>
  readdirSync(sourcePath(folder))
    .filter((name) => name.endsWith('.yaml'))
    .flatMap((name) => parseYamlDocuments(readFileSync(sourcePath(folder, name), 'utf8')))
    // biome-ignore lint/suspicious/noExplicitAny: tests read any field of a CRD
    .map(({ value }) => value as any)
    .filter((one) => one?.kind === 'CustomResourceDefinition')
