/** The packed tarball on Windows' Node. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createRepository, install, run, scratch, tarball } from '../package/projects.js'
import { codeBlocks } from '../support/doc-examples.js'
import { forWindows, noWine, startWindows, windowsNodes } from './wine.js'

const settings = { skip: noWine, timeout: 1_200_000 }
const folder = 'my project'
const sharedLog = join(scratch, folder, 'shared.log')

/** It fails if an earlier file's Secret is still there. */
const sharingTest = (runner: string, entry: string) => `import { appendFileSync } from 'node:fs'
  import { test } from '${runner}'
  import { useCluster } from 'troupe/${entry}'
  const cluster = useCluster({ nodes: 1, runtime: 'sim' })
  test('writes', async () => {
    await cluster.client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'once' } })
    appendFileSync('shared.log', cluster.dataDir + '\\n')
  })`

const files = {
  'pod.mjs': codeBlocks('docs/reference/library/cluster.md').find(({ text }) => text.includes('await createCluster(')).text,
  'vitest.config.mjs': "export default { test: { globalSetup: 'troupe/pool', fileParallelism: false, testTimeout: 120_000 } }",
  'shared-1.test.mjs': sharingTest('vitest', 'vitest'),
  'shared-2.test.mjs': sharingTest('vitest', 'vitest'),
  'plain-1.mjs': sharingTest('node:test', 'node-test'),
  'plain-2.mjs': sharingTest('node:test', 'node-test'),
}

t.test('the tarball installs', settings, async (t) => {
  await run(process.execPath, await createRepository(), 'npm', 'pack', '--pack-destination', scratch)
  await t.resolves(install(process.execPath, folder, ...forWindows, tarball(), 'vitest@3'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(scratch, folder, name), text)
})

for (const version of windowsNodes)
  t.test(`Node ${version}`, settings, async (t) => {
    const windows = await startWindows(version, scratch)
    t.teardown(windows.stop)
    async function succeed(...command: string[]): Promise<string> {
      const { code, output } = await windows.run(folder, ...command)
      if (code !== 0) throw Object.assign(new Error(`${command.join(' ')} exited with ${code}`), { state: output })
      return output
    }
    const node = (...args: string[]) => succeed('node', ...args)
    const troupe = (...args: string[]) => node('node_modules/troupe/dist/src/cli/main.js', ...args)
    const evaluate = async (expression: string) => JSON.parse(await node('-p', `JSON.stringify(${expression})`))
    const leftovers = () => evaluate("fs.readdirSync(os.tmpdir()).filter((name) => name.startsWith('troupe-'))")
    t.same(await evaluate('[process.platform, process.versions.node]'), ['win32', version])

    await t.test("the manual's example runs, and a second run builds on the code that the first cached", settings, async (t) => {
      const cache = "path.join(os.homedir(), '.cache/troupe/code')"
      const cachedRuns = `fs.readdirSync(${cache}).map((name) => parseInt(fs.readFileSync(path.join(${cache}, name), 'latin1')))`
      const runs = []
      for (const _ of [1, 2]) {
        t.equal(await node('pod.mjs'), 'node-1\n')
        runs.push(Math.max(0, ...(await evaluate(cachedRuns))))
      }
      t.ok(runs[0] > 0 && runs[1] > runs[0], `cached runs: ${runs}`)
      t.same(await leftovers(), [])
    })

    await t.test('a detached cluster', settings, async (t) => {
      await t.rejects(troupe('up', '-d'), { state: /--runtime sim/ })
      t.match(await troupe('up', '-d', '--runtime', 'sim'), /\$env:KUBECONFIG = 'C:\\/)
      t.match(await troupe('status', '--check'), /running/)
      const banner = await succeed('cmd', '/c', 'node node_modules/troupe/dist/src/cli/main.js up -d')
      writeFileSync(join(scratch, folder, 'pasted.cmd'), `${/set "KUBECONFIG.*/.exec(banner)}\r\ntype "%KUBECONFIG%"\r\n`)
      t.match(await succeed('cmd', '/c', 'pasted.cmd'), /https:\/\/127/, 'cmd.exe takes the line that is printed for it')
      await troupe('node', 'add', 'extra')
      await troupe('store', 'snapshot', 'save', 'store.snapshot')
      await troupe('down')
      await t.rejects(troupe('status'))
      await troupe('up', '-d')
      t.match(await troupe('node', 'list'), /extra/, 'it keeps its data')
      await troupe('down')
      await troupe('delete')
      t.same(await evaluate("fs.readdirSync(path.join(os.homedir(), '.local/share/troupe'))"), [])
    })

    await t.test('a batch file as the command of a temporary cluster', settings, async (t) => {
      t.match(await troupe('up', '--runtime', 'sim', '--', 'npm', '--version'), /^\d+\.\d+\.\d+$/m)
      t.same(await leftovers(), [])
    })

    for (const [runner, ...args] of [
      ['Vitest', 'node_modules/vitest/vitest.mjs', 'run', 'shared-'],
      ['node:test', '--require=troupe/pool', '--test', '--test-concurrency=1', 'plain-1.mjs', 'plain-2.mjs'],
    ])
      await t.test(`two files of ${runner} share a cluster of the pool`, settings, async (t) => {
        rmSync(sharedLog, { force: true })
        t.notMatch(await node(...args), /Warning/)
        const [first, ...others] = readFileSync(sharedLog, 'utf8').trim().split('\n')
        t.same(others, [first])
        t.same(await leftovers(), [])
      })
  })
