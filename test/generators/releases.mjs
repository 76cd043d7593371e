#!/usr/bin/env node
/**
 * Regenerates the tables that describe Kubernetes' API, from one checkout of kubernetes/kubernetes for each release up to the default:
 *
 *   node test/generators/releases.mjs 1.34=PATH 1.35=PATH 1.36=PATH && npm run format
 *
 * It runs the other generators on each release. The newest release's output goes into src/. Of an older release it keeps the differences,
 * in src/kubernetes/api/generated/releases.ts and src/kubernetes/apiserver/authz/bootstrap-releases.ts. Troupe implements the newest release's kinds and fields,
 * so those that only an older release has are left out, and printed. Run newer-release.mjs afterwards.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { readTables } from './table-lines.mjs'

const releases = process.argv.slice(2).map((text) => text.split('='))
if (releases.length < 2 || releases.some(([version, path]) => !/^1\.\d+$/.test(version) || !path))
  throw new Error('Usage: releases.mjs 1.34=PATH 1.35=PATH 1.36=PATH')
const scratch = mkdtempSync(join(tmpdir(), 'troupe-releases-'))
process.on('exit', () => rmSync(scratch, { recursive: true }))

/** Runs the generators on a release, with `cwd` as the repository's root. */
function generate([version, path], cwd, isNewest) {
  const [source, reference] = [resolve(path), join(scratch, `k8s-${version}`)]
  const modules = join(source, 'staging/src/k8s.io')
  const run = (name, ...args) =>
    execFileSync(process.execPath, [join(import.meta.dirname, name), ...args], { cwd, stdio: ['ignore', 'ignore', 'inherit'] })
  mkdirSync(join(cwd, 'src/kubernetes/apiserver/authz'), { recursive: true })
  run('reference-data.mjs', source, reference)
  run('api-tables.mjs', reference, modules)
  run('rbac-bootstrap.mjs', join(reference, 'rbac-bootstrap'))
  if (isNewest) run('api-types.mjs', join(reference, 'swagger.json'))
  if (isNewest) run('internal-types.mjs', source, join(modules, 'api'))
  return readOutput(cwd)
}

function readOutput(root) {
  const roleFiles = ['cluster', 'controller', 'namespace'].map((kind) =>
    readFileSync(join(root, `src/kubernetes/apiserver/authz/bootstrap-${kind}-roles.ts`), 'utf8'),
  )
  const roles = roleFiles.flatMap((text) => [...text.matchAll(/^ {2}\{\n {4}name: '(.*)',\n(?: {4}namespace: '(.*)',)?[\s\S]*?^ {2}\},/gm)])
  return { ...readTables(root), roles: new Map(roles.map(([text, name, namespace = '']) => [`${namespace} ${name}`, text])) }
}

/** The older lines that differ, with '' for one that the older release lacks. */
const changes = (older, newest) =>
  Object.fromEntries([...newest].flatMap(([key, line]) => (older.get(key) === line ? [] : [[key, older.get(key) ?? '']])))

/** Types that an older release lacks stay defined, because objects are stored in the newest release's versions. */
function typeChanges(older, newest, leftOut) {
  const fieldName = (field) => /^[^:!+*]+/.exec(field)[0]
  const changed = Object.entries(changes(older, newest)).filter(([, line]) => line !== '')
  return Object.fromEntries(
    changed.map(([key, line]) => {
      const [head, ...fields] = line.split(' ')
      const known = newest.get(key).split(' ').slice(1).map(fieldName)
      for (const name of fields.map(fieldName)) if (!known.includes(name)) leftOut(`${key}.${name}`)
      return [key, [head, ...fields.filter((field) => known.includes(fieldName(field)))].join(' ')]
    }),
  )
}

const newest = generate(releases.at(-1), process.cwd(), true)
const api = {}
const policy = []
for (const release of releases.slice(0, -1)) {
  const [version] = release
  const older = generate(release, join(scratch, version), false)
  const leftOut = (what) => console.log(`${version}: left out ${what}`)
  for (const key of older.resources.keys()) if (!newest.resources.has(key)) leftOut(key)
  for (const key of older.roles.keys()) if (!newest.roles.has(key)) leftOut(`the role${key}`)
  api[version] = {
    missingApis: newest.apis.filter((name) => !older.apis.includes(name)),
    unimplementedApis: older.apis.filter((name) => !newest.apis.includes(name)),
    groupVersions: older.groupVersions,
    types: typeChanges(older.types, newest.types, leftOut),
    resources: changes(older.resources, newest.resources),
    enums: changes(older.enums, newest.enums),
    columns: changes(older.columns, newest.columns),
  }
  const roles = Object.entries(changes(older.roles, newest.roles))
  const missing = roles.filter(([, text]) => text === '').map(([key]) => key.split(' ')[1])
  policy.push(
    `'${version}': {\nmissing: ${JSON.stringify(missing)},\nroles: [\n${roles
      .map(([, text]) => text)
      .filter(Boolean)
      .join('\n')}\n],\n},`,
  )
}

const header = (what, notation) => `/** ${what} Made by test/generators/releases.mjs; do not edit. Notation: ${notation}. */`
writeFileSync(
  'src/kubernetes/api/generated/releases.ts',
  `${header("How each older release's API differs from the newest.", 'src/kubernetes/api/releases.ts')}\nexport const olderReleases = ${JSON.stringify(api, null, 2)}\n`,
)
writeFileSync(
  'src/kubernetes/apiserver/authz/bootstrap-releases.ts',
  `${header('The default roles that an older release lacks, or has with other rules.', 'bootstrap-notation.ts')}
import { on, type RoleSpec, url } from './bootstrap-notation.js'

export const olderPolicies: Readonly<Record<string, { readonly missing: readonly string[]; readonly roles: readonly RoleSpec[] }>> = {
${policy.join('\n')}
}
`,
)
