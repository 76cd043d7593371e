/** Mistakes in options and configuration files. No cluster starts here. */
import { join } from 'node:path'
import t from 'tap'
import { readConfigFile } from '../../src/cluster/config/config-file.js'
import { readArgumentFile } from '../../src/cluster/config/drivers/argument-files.js'
import { parseYaml } from '../../src/kubernetes/api/codec/yaml.js'
import { createCluster, createStore } from '../../src/library/index.js'

const signal = AbortSignal.abort()

t.test('an unknown option is refused, with the nearest right one', async (t) => {
  for (const [options, message] of [
    [{ node: 1 }, 'Cannot start a cluster: unknown option "node"; did you mean "nodes"?'],
    [{ datadir: 'x' }, 'did you mean "dataDir"?'],
    [{ backup: { directory: 'x', interval: 5 } }, 'unknown option "backup.interval"; did you mean "backup.intervalMs"?'],
  ] as const)
    await t.rejects(createCluster({ signal, ...options }), { code: 'InvalidOption', message })
  await t.rejects(createStore({ apiServers: 1, signal }), { code: 'InvalidOption', message: /"apiServers"; valid options: name, replicas/ })
  await t.rejects(createCluster({ onLog: null, port: undefined, unset: undefined, signal }), { code: 'Aborted' })
})

t.test('a value of the wrong type is a coded error that names the option', async (t) => {
  for (const [option, options, message] of [
    ['dataDir', { dataDir: 5 }, 'is 5, it must be a string'],
    ['nodes', { nodes: 1n }, 'is a bigint, it must be a number'],
    ['chaos', { chaos: 'false' }, 'is "false", it must be a boolean'],
    ['disable', { disable: 'scheduler' }, 'an array of strings'],
    ['signal', { signal: new AbortController() }, 'an AbortSignal'],
    ['onLog', { onLog: true }, 'a function'],
    ['kubelet', { kubelet: ['--max-pods=1'] }, 'is an array of strings, it must be an object'],
    ['store.etcd.endpoints', { store: { etcd: {} } }, 'is missing'],
    ['backup.directory', { backup: {} }, 'is missing'],
  ])
    await t.rejects(createCluster({ signal, ...options }), { code: 'InvalidOption', details: { option }, message })
  await t.rejects(createCluster(null), { code: 'InvalidOption', message: 'options is null' })
})

t.test('a configuration file may be empty, and may have any line ends and Unicode encoding', async (t) => {
  for (const text of ['', '\n', '# nodes: 1\n', '---\n']) t.same(readConfigFile('c.yaml', text), {})
  const text = '# small\nnodes: 1\ndisable:\n  - dns\n'
  const utf16 = () => Buffer.from(`\ufeff${text}`, 'utf16le')
  const files = {
    cr: text.replaceAll('\n', '\r'),
    crlf: text.replaceAll('\n', '\r\n'),
    bom: `\ufeff${text}`,
    le: utf16(),
    be: utf16().swap16(),
  }
  const dir = t.testdir(files)
  for (const name of Object.keys(files))
    t.same(readConfigFile(name, readArgumentFile('--config', join(dir, name))), { nodes: 1, disable: ['dns'] }, name)
})

t.test('errors name invisible characters', async (t) => {
  for (const [text, message] of [
    ['nodes:\u00a01\n', /line 1.* non-breaking space/],
    ['nodes:\u00a01\nname: a\n', /line 1.* non-breaking space/],
    ['name: a\nnodes: 1\u00a0\n', /line 2.* non-breaking space/],
    ['kubelet:\n\u00a0\u00a0max-pods: 1\n', /line 2.* non-breaking space/],
    ['disable:\n  -\u00a0dns\n', /line 2.* non-breaking space/],
    ['name: a\rnodes: b: c\r', /line 2.* CR line ends/],
    ['kubelet:\n\tmax-pods: 1\n', /line 2.* not tabs/],
    ['name: a\n---\nnodes: 1\n', /several YAML documents/],
  ])
    t.throws(() => readConfigFile('c.yaml', text), { code: 'FileUnusable', message })
  t.same(readConfigFile('c.yaml', '#\u00a0note\nseed: 10\u00a0km\nname: "\u00a0"'), { seed: '10\u00a0km', name: '\u00a0' })
  t.same(parseYaml('a: \u00a0b').value, { a: '\u00a0b' }, 'request bodies are read as upstream reads them')
})
