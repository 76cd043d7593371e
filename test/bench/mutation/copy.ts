/**
 * Builds copies of one commit. One copy has all generated mutants as switches in its simulator. For a run on threads, a further copy has a
 * single mutant written into its source.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

/** This mutant changes nothing. It adds the id of each site that a run reaches to `globalThis.reachedSites`. */
export const reachProbe = 'generated-reach'
export const mutantName = ({ id }) => `generated-${id}`

export const commitOf = (revision) => execFileSync('git', ['rev-parse', revision], { encoding: 'utf8' }).trim()

export function extract(revision, folder) {
  mkdirSync(folder, { recursive: true })
  execFileSync('tar', ['-x', '-C', folder], { input: execFileSync('git', ['archive', revision], { maxBuffer: 2 ** 28 }) })
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
}

/** Calls `use` with a folder that holds the commit's files, and removes the folder afterwards. */
export async function inTemporaryCopy(revision, use) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'troupe-mutation-')))
  try {
    extract(revision, folder)
    return await use(folder)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

export const build = (folder, ...flags) => execFileSync(process.execPath, ['build.mjs', ...flags], { cwd: folder, stdio: ['ignore', 2, 2] })

function edit(file, change) {
  const text = readFileSync(file, 'utf8')
  const changed = change(text)
  if (changed === text) throw new Error(`Cannot add the generated mutants to ${file}`)
  writeFileSync(file, changed)
}

/** Adds a table of mutants to the copy's catalog, so that its `troupe sim --mutant` accepts them. */
export async function buildWithMutants(folder, sites) {
  const patchOf = ({ file, find, occurrence }, replace) => ({ file, find, occurrence, replace })
  const table = {
    ...Object.fromEntries(sites.map((site) => [mutantName(site), { about: site.operator, patches: [patchOf(site, site.replace)] }])),
    [reachProbe]: { about: '', patches: sites.map((site) => patchOf(site, `globalThis.reachedSites.add('${site.id}'), $0`)) },
  }
  edit(join(folder, 'src/cluster/sim/mutants/catalog.ts'), (text) =>
    text.replace('  raft: raftMutants,', (line) => `${line}\n  generated: ${JSON.stringify(table)},`),
  )
  build(folder)
  // A mutant that does not apply refuses to run, which would count as a failure that the mutant caused.
  const { broken } = await import(pathToFileURL(join(folder, 'dist/src/cluster/sim/mutants/patched.mjs')).href)
  for (const name of Object.keys(table)) if (broken[name]) throw new Error(broken[name])
}

/** A cluster on threads has no switches for mutants, so this changes the source itself. */
export function buildWithChange(folder, { file, span: [start, end], find, replace }) {
  const faulty = replace.replace('$0', () => `(${find})`)
  // The expression is wrapped in Array.of(), because a leading parenthesis would continue the previous statement.
  edit(join(folder, file), (text) => `${text.slice(0, start)}Array.of(${faulty})[0]${text.slice(end)}`)
  build(folder)
}
