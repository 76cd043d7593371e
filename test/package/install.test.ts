/**
 * Installs Troupe into new projects, from a git URL and from a tarball, and uses it there. Needs the npm registry.
 * TROUPE_OTHER_NODE is the path of a second version of Node, which packs and installs the tarball. Both run both installations.
 * pnpm and Yarn install the same tarball. TROUPE_OLDEST_NODE and TROUPE_NEWEST_NODE are the ends of the supported range.
 */
import { execFile } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { codeBlocks } from '../support/doc-examples.js'
import { compileExamples } from './typed-examples.js'

const root = resolve(import.meta.dirname, '../../..')
const scratch = mkdtempSync(join(tmpdir(), 'troupe-install-'))
const otherNode = process.env['TROUPE_OTHER_NODE']
const tool = (name) => join(root, 'node_modules/.bin', name)
t.setTimeout(1_200_000)
t.teardown(() => rmSync(scratch, { recursive: true, force: true }))

/** Runs a command with `node` first on PATH. Resolves to its output, and rejects with it on failure. */
function run(node, cwd, command, ...args) {
  if (!cwd) throw new Error('The installation failed')
  const inherited = Object.entries(process.env).filter(([name]) => !/^(GIT_|TAP|NODE_OPTIONS|npm_config_local_prefix)/.test(name))
  const env = {
    ...Object.fromEntries(inherited),
    PATH: dirname(node) + delimiter + process.env['PATH'],
    TROUPE_STATE_DIR: join(scratch, 'state'),
    NO_COLOR: '1',
    npm_config_audit: 'false',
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
async function createRepository() {
  const dir = join(scratch, 'repository')
  for (const name of readdirSync(root))
    if (!/^(\.(?!gitignore)|dist$|node_modules$)/.test(name)) cpSync(join(root, name), join(dir, name), { recursive: true })
  const config = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap((setting) => ['-c', setting])
  for (const args of [['init'], ['add', '.'], ['commit', '-qm', 'test']]) await run(process.execPath, dir, 'git', ...config, ...args)
  symlinkSync(join(root, 'node_modules'), join(dir, 'node_modules'))
  return dir
}

const tarball = () =>
  join(
    scratch,
    readdirSync(scratch).find((name) => name.endsWith('.tgz')),
  )

function createProject(name, manifest = {}) {
  const dir = join(scratch, name)
  cpSync(join(root, 'test/package/project'), dir, { recursive: true })
  writeFileSync(join(dir, 'package.json'), JSON.stringify({ private: true, ...manifest }))
  return dir
}

async function install(node, name, ...specs) {
  const dir = createProject(name)
  await run(node, dir, 'npm', 'install', ...specs)
  return dir
}

async function packAndInstall(node, repository) {
  await run(node, repository, 'npm', 'pack', '--pack-destination', scratch)
  return install(node, 'from tarball', tarball())
}

let fromGit = ''
let fromTarball = ''

t.test('both ways install the same files', { timeout: 1_200_000 }, async (t) => {
  const repository = await createRepository()
  await run(process.execPath, repository, 'npm', 'run', 'prepare')
  t.notOk(existsSync(join(repository, 'dist')), 'the prepare script builds nothing in a clone')
  ;[fromGit, fromTarball] = await Promise.all([
    install(process.execPath, 'from git', `git+${pathToFileURL(repository)}`),
    packAndInstall(otherNode ?? process.execPath, repository),
  ])
  const filesOf = (project) => readdirSync(join(project, 'node_modules/troupe'), { recursive: true })
  // The names of chunks contain a hash of the dependencies' paths.
  const named = (project) => filesOf(project).filter((file) => !file.includes('commonjs/'))
  t.same(named(fromGit).sort(), named(fromTarball).sort())
  t.notOk(filesOf(fromGit).find((file) => /\.map$|^dist\/test/.test(file)))
  const { exports } = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8'))
  const targets = (entry) => (typeof entry === 'string' ? [entry] : Object.values(entry).flatMap(targets))
  for (const target of [...targets(exports), 'dist/src/api/generated/descriptions.json.gz', 'dist/src/cli/container/Containerfile'])
    t.ok(existsSync(join(fromGit, 'node_modules/troupe', target)), target)
})

for (const [title, node] of Object.entries({ 'this Node': process.execPath, 'the other Node': otherNode })) {
  const skip = !node && 'a second Node is missing: export TROUPE_OTHER_NODE=/path/to/node24/bin/node'
  t.test(`the command, and the test runners with fake timers, on ${title}`, { skip, timeout: 1_200_000 }, async (t) => {
    const [up, nodeTest, jest, vitest] = await Promise.all([
      run(node, fromGit, 'node_modules/.bin/troupe', 'up', '--nodes=0', '--', 'sh', '-c', 'grep https: "$KUBECONFIG"'),
      run(node, fromGit, 'node', '--test', 'node.test.mjs'),
      run(node, fromTarball, tool('jest'), 'jest.test'),
      run(node, fromTarball, tool('vitest'), 'run', 'vitest.test'),
    ])
    t.match(up, /"server": "https:/)
    t.match(nodeTest, /pass 2/)
    t.match(jest, /Tests: +3 passed/)
    t.notMatch(jest, /did not exit/)
    t.match(vitest, /Tests +2 passed/)
    const late = "require('node:test').mock.timers.enable(); require('troupe').createCluster().catch((error) => console.log(error.message))"
    t.match(await run(node, fromGit, 'node', '--no-experimental-require-module', '-e', late), /Import it before mock.timers.enable/)
  })
}

t.test('the declarations compile as CommonJS and as ES modules, without skipLibCheck', { timeout: 1_200_000 }, async (t) => {
  if (!fromGit) throw new Error('The installation failed')
  const source = `import { createCluster } from 'troupe'
    import { simulate } from 'troupe/sim'
    export const server: Promise<string> = createCluster({ nodes: 1 }).then((cluster) => cluster.server)
    // @ts-expect-error
    createCluster({ nodes: 'one' })
    // @ts-expect-error
    simulate(1)`
  for (const name of ['use.cts', 'use.mts']) writeFileSync(join(fromGit, name), source)
  const actors = codeBlocks('docs/reference/actors.md').find(({ file }) => file === 'typed.mts').text
  for (const name of ['actors.cts', 'actors.mts']) writeFileSync(join(fromGit, name), actors)
  const flags = '--noEmit --strict --skipDefaultLibCheck --module node16 --target es2022 --lib es2022 --types node'.split(' ')
  t.equal(await run(process.execPath, fromGit, tool('tsc'), ...flags, 'use.cts', 'use.mts', 'actors.cts', 'actors.mts'), '')
})

t.test("the manual's examples and the programs in programs/ compile with `strict`", { timeout: 1_200_000 }, async (t) => {
  const results = compileExamples(join(fromTarball, 'node_modules/troupe'))
  t.ok(results.length > 20, 'the examples were found')
  for (const { name, errors } of results) t.equal(errors, '', name)
})

t.test('the installed size', async (t) => {
  const modules = join(fromTarball, 'node_modules')
  const files = readdirSync(modules, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const megabytes = (list) => (list.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0) / 1e6).toFixed(1)
  const own = files.filter(({ parentPath }) => parentPath.startsWith(join(modules, 'troupe')))
  t.comment(`${megabytes(files)} MB, of which Troupe's own files are ${megabytes(own)} MB`)
  // The total also depends on what the registry has today.
  t.ok(Number(megabytes(own)) < 45, "Troupe's own files are under 45 MB")
  for (const name of ['@xterm', 'preact', 'uplot', '@codemirror']) t.notOk(existsSync(join(modules, name)), `${name} is not installed`)
})

const nodeFrom = (variable) => ({
  node: process.env[variable] ?? process.execPath,
  skip: !process.env[variable] && `a version of Node is missing: export ${variable}=/path/to/bin/node`,
})
const [oldest, newest] = ['TROUPE_OLDEST_NODE', 'TROUPE_NEWEST_NODE'].map(nodeFrom)

t.test('the oldest Node is the one that package.json promises', { skip: oldest.skip }, async (t) => {
  const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  t.match(await run(oldest.node, root, 'node', '--version'), `${engines.node.replace('>=', 'v')}.`)
})
t.test('the newest Node is not older than this one', { skip: newest.skip }, async (t) => {
  t.ok(
    Number.parseInt(await run(newest.node, root, 'node', '-p', 'process.versions.node'), 10) >= Number.parseInt(process.versions.node, 10),
  )
})

t.test("pnpm on the newest Node, and Yarn's Plug'n'Play on the oldest", { timeout: 1_200_000 }, async (t) => {
  const tools = await install(process.execPath, 'tools', '--ignore-scripts', 'pnpm@10.34.10', '@yarnpkg/cli-dist@4.19.0')
  const registry = (await run(process.execPath, tools, 'npm', 'config', 'get', 'registry')).trim()
  const [pnpm, yarn] = ['pnpm', 'yarn'].map((name) => join(tools, 'node_modules/.bin', name))
  const manifest = { dependencies: { troupe: `file:${tarball()}` } }
  const [withPnpm, withYarn] = ['with pnpm', 'with yarn'].map((name) => createProject(name, manifest))
  writeFileSync(join(withYarn, '.yarnrc.yml'), JSON.stringify({ npmRegistryServer: registry }))
  await Promise.all([
    run(newest.node, withPnpm, pnpm, 'install', '--store-dir', join(scratch, 'pnpm-store')),
    run(oldest.node, withYarn, yarn, 'install'),
  ])
  t.notOk(existsSync(join(withYarn, 'node_modules')), "Yarn uses Plug'n'Play")
  t.equal(await run(newest.node, withPnpm, pnpm, 'exec', 'node', 'one-pod.mjs'), 'ok\n')
  t.match(await run(oldest.node, withYarn, yarn, 'node', 'one-pod.mjs'), /^ok$/m)
  t.match(await run(newest.node, withPnpm, pnpm, 'exec', 'troupe', '--version'), /^\d+\.\d+/)
})
