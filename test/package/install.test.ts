/**
 * Installs Troupe into new projects, from a git URL and from a tarball, and uses it there. Needs the npm registry.
 * TROUPE_OTHER_NODE is the path of a second version of Node, which packs and installs the tarball. Both run both installations.
 */
import { execFile } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { codeBlocks } from '../support/doc-examples.js'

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

async function install(node, name, spec) {
  const dir = join(scratch, name)
  cpSync(join(root, 'test/package/project'), dir, { recursive: true })
  writeFileSync(join(dir, 'package.json'), '{ "private": true }')
  await run(node, dir, 'npm', 'install', spec)
  return dir
}

async function packAndInstall(node, repository) {
  await run(node, repository, 'npm', 'pack', '--pack-destination', scratch)
  const tarball = readdirSync(scratch).find((name) => name.endsWith('.tgz'))
  return install(node, 'from tarball', join(scratch, tarball))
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
