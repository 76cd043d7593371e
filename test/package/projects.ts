/** Packs Troupe, installs it into new projects, and uses it there. Needs the npm registry. */
import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import t from 'tap'

export const root = resolve(import.meta.dirname, '../../..')
export const scratch = mkdtempSync(join(tmpdir(), 'troupe-install-'))
const tool = (name) => join(root, 'node_modules/.bin', name)
t.setTimeout(1_200_000)
t.teardown(() => rmSync(scratch, { recursive: true, force: true }))

/** Runs a command with `node` first on PATH. Resolves to its output, and rejects with it on failure. */
export function run(node, cwd, command, ...args) {
  if (!cwd) throw new Error('The installation failed')
  const inherited = Object.entries(process.env).filter(([name]) => !/^(GIT_|TAP|NODE_OPTIONS|npm_config_local_prefix)/.test(name))
  const env = {
    ...Object.fromEntries(inherited),
    PATH: dirname(node) + delimiter + process.env['PATH'],
    TROUPE_STATE_DIR: join(scratch, 'state'),
    NO_COLOR: '1',
    npm_config_audit: 'false',
    DO_NOT_TRACK: '1',
    DENO_NO_UPDATE_CHECK: '1',
    YARN_ENABLE_TELEMETRY: '0',
    YARN_ENABLE_IMMUTABLE_INSTALLS: '0',
    YARN_ENABLE_HARDENED_MODE: '0',
    YARN_GLOBAL_FOLDER: join(scratch, 'yarn-cache'),
    npm_config_prefer_offline: 'true',
  }
  return new Promise((done, fail) =>
    execFile(command, args, { cwd, env }, (error, stdout, stderr) =>
      error ? fail(new Error(error.message + stdout)) : done(stdout + stderr),
    ),
  )
}

/** A repository of the working tree's files, because a build in the checkout would replace dist/ under the other tests. */
export async function createRepository() {
  const dir = join(scratch, 'repository')
  for (const name of readdirSync(root))
    if (!/^(\.(?!gitignore|gitattributes|npmrc|ci$|github)|dist$|node_modules$)/.test(name))
      cpSync(join(root, name), join(dir, name), { recursive: true })
  const config = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap((setting) => ['-c', setting])
  for (const args of [['init'], ['add', '.'], ['commit', '-qm', 'Copy the working tree']])
    await run(process.execPath, dir, 'git', ...config, ...args)
  symlinkSync(join(root, 'node_modules'), join(dir, 'node_modules'))
  return dir
}

export function assertWithinLimits(t, project) {
  const files = readdirSync(join(project, 'node_modules/troupe'), { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  )
  const megabytes = files.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0) / 1e6
  t.ok(megabytes <= 25, `the package unpacks to ${megabytes.toFixed(2)} MB, and may have 25`)
  t.ok(files.length <= 1500, `the package has ${files.length} files, and may have 1500`)
}

export const tarball = () =>
  join(
    scratch,
    readdirSync(scratch).find((name) => name.endsWith('.tgz')),
  )

export function createProject(name, manifest = {}) {
  const dir = join(scratch, name)
  cpSync(join(root, 'test/package/project'), dir, { recursive: true })
  writeFileSync(join(dir, 'package.json'), JSON.stringify({ private: true, ...manifest }))
  return dir
}

export async function install(node, name, ...specs) {
  const dir = createProject(name)
  await run(node, dir, 'npm', 'install', ...specs)
  return dir
}

export async function packAndInstall(node, repository) {
  await run(node, repository, 'npm', 'pack', '--pack-destination', scratch)
  return install(node, 'from tarball', tarball())
}

export async function assertStarts(t, node, project) {
  t.match(
    await run(node, project, 'node_modules/.bin/troupe', 'up', '--nodes=0', '--', 'sh', '-c', 'grep https: "$KUBECONFIG"'),
    /"server": "https:/,
  )
}

/** The command, and the test runners with fake timers. */
export async function assertUsable(t, node, project) {
  await assertStarts(t, node, project)
  t.match(await run(node, project, 'node', '--test', 'node.test.mjs'), /pass 2/)
  const jest = await run(node, project, tool('jest'), 'jest.test')
  t.match(jest, /Tests: +5 passed/)
  t.notMatch(jest, /did not exit/)
  t.match(await run(node, project, tool('vitest'), 'run', 'vitest.test'), /Tests +2 passed/)
  const late = "require('node:test').mock.timers.enable(); require('troupe').createCluster().catch((error) => console.log(error.message))"
  t.match(await run(node, project, 'node', '--no-experimental-require-module', '-e', late), /Import it before mock.timers.enable/)
}
