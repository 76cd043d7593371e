/** The flags of Troupe's `kind` command, and its record of clusters. command.test.ts has the tests that start clusters. */
import { cpSync } from 'node:fs'
import t from 'tap'
import { isQuiet, parseCommandLine } from '../../../src/cli/kind/command-line.js'
import { addKindRecord, findKindCluster, kindClusters, troupeNameOf } from '../../../src/cli/local-clusters/kind-record.js'

const parse = (line: string) => parseCommandLine(line.split(' '))
delete process.env['KIND_CLUSTER_NAME']

t.test('flags have all spellings of pflag, anywhere on the line', async (t) => {
  for (const name of ['--name a', '--name=a', '-n a', '-na', '-n=a', '-qn a', '--name b -n a'])
    for (const line of [`${name} load docker-image x y`, `load ${name} docker-image x y`, `load docker-image x ${name} y`]) {
      const { path, args, kindName } = parse(line)
      t.strictSame({ path, args, kindName }, { path: 'load docker-image', args: ['x', 'y'], kindName: 'a' }, line)
    }
  t.strictSame(parse('create cluster --config - --retain=false -v=3').flags, { config: '-', retain: false, verbosity: '3' })
  t.strictSame(parse('delete clusters -A').flags, { all: true })
  t.strictSame(parse('get nodes -A').flags, { 'all-clusters': true })
  t.strictSame(parse('load image-archive a --nodes b,c --nodes d').flags, { nodes: 'b,c,d' })
  t.has(parse('help create cluster'), { path: 'create cluster', flags: { help: true } })
  t.strictSame([['-q', '--bad'], ['--quiet=false'], ['--name', '-q']].map(isQuiet), [true, false, false])
})

t.test('a given --name overrides KIND_CLUSTER_NAME, even if it is empty', async (t) => {
  t.has(parse('create cluster'), { givenName: undefined, kindName: 'kind' })
  process.env['KIND_CLUSTER_NAME'] = 'env'
  t.teardown(() => void delete process.env['KIND_CLUSTER_NAME'])
  t.strictSame(
    ['', ' -n a', ' --name='].map((flag) => parse(`delete cluster${flag}`).kindName),
    ['env', 'a', 'kind'],
  )
})

t.test('an invalid command line is refused, so that it cannot delete the default cluster', async (t) => {
  for (const [line, message] of Object.entries({
    'delete cluster other': 'unknown command "other" for "kind delete cluster"',
    'delete cluster --all': 'unknown flag: --all',
    'delete cluster -A': "unknown shorthand flag: 'A' in -A",
    'delete cluster --name': 'flag needs an argument: --name',
    'delete clusters --all=no': 'invalid argument "no" for "-A, --all" flag',
    'create cluster --wait 60': 'time: missing unit in duration "60"',
    constructor: 'unknown command "constructor" for "kind"',
    'build node-image --image x': 'Troupe runs no node image',
  }))
    t.throws(() => parse(line), { message }, line)
})

t.test('different kind names map to different Troupe names', async (t) => {
  process.env['XDG_DATA_HOME'] = t.testdir()
  const long = 'a'.repeat(45)
  const names = ['-a', '.', '..', `${long}1`, `${long}2`, 'v1-35', 'v1.35']
  for (const kindName of names) t.match(addKindRecord({ kindName, nodes: [] })?.name, /^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$/)
  t.equal(troupeNameOf('v1-35'), 'v1-35')
  t.equal(addKindRecord({ kindName: 'v1.35', nodes: [] }), undefined)
  t.equal(findKindCluster(troupeNameOf('v1.35')), undefined)
  cpSync(`${t.testdirName}/troupe/v1-35.log`, `${t.testdirName}/troupe/copy.log`, { recursive: true })
  t.strictSame(
    kindClusters().map(({ kindName }) => kindName),
    names,
  )
})
