/** Runs the fixtures of docs/guides/envtest.md with real clients. Each example runs twice, and fails the second time without its reset. */
import { spawnSync } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import t from 'tap'
import { docExamples } from '../../support/doc-examples.js'

const timeout = 1_800_000
t.setTimeout(timeout)

const needs = (program, ...args) => ({
  timeout,
  skip: !process.env['TROUPE_REQUIRE_TOOLS'] && spawnSync(program, args).status !== 0 && `${program} is missing`,
})

/** Package managers keep their caches and their registry settings. */
function project(t) {
  const { PATH: _, KUBECONFIG: __, ...inherited } = process.env
  const state = t.testdir()
  const examples = docExamples(t, 'docs/guides/envtest.md', { ...inherited, HOME: homedir(), TROUPE_STATE_DIR: state })
  const dropReset = (file) => {
    const path = join(examples.dir, file)
    writeFileSync(path, readFileSync(path, 'utf8').replace(/^.*\(.*"reset".*\n/m, ''))
  }
  return { ...examples, dropReset }
}

const go = process.env['TROUPE_GO'] ?? 'go'

t.test('Go', needs(go, 'version'), async (t) => {
  const { dir, sh, block, dropReset } = project(t)
  for (const file of ['go.mod', 'go.sum'])
    copyFileSync(join(import.meta.dirname, '../../../../test/finders/hunt/operators/witness', file), join(dir, file))
  // The compiler flags of test/finders/hunt/effects, which then shares the build cache.
  const script = `export PATH="${dirname(go)}:$PATH" CGO_ENABLED=0 GOFLAGS='-mod=mod -vet=off -gcflags=all=-dwarf=false'\n${block('Go', 'sh')}`
  t.match((await sh(script)).stdout, /^ok/m)
  dropReset('suite_test.go')
  t.match((await sh(script, 1)).stdout, 'FAIL: TestFault')
})

t.test('pytest', needs('python3', '-c', 'import ensurepip'), async (t) => {
  const { sh, block, dropReset } = project(t)
  await sh('python3 -m venv .venv && .venv/bin/pip install -q --no-compile pytest kubernetes')
  const script = `. .venv/bin/activate\n${block('pytest', 'sh')}`
  t.match((await sh(script)).stdout, '2 passed')
  dropReset('test_example.py')
  t.match((await sh(script, 1)).stdout, 'AlreadyExists')
})

const coordinates = (text) => text.replace(/(.+):(.+):(.+)/, '<groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version>')
const pomOf = (dependencies) => `<project><modelVersion>4.0.0</modelVersion>${coordinates('example:example:1')}
  <properties><maven.compiler.release>25</maven.compiler.release></properties>
  <dependencies>${[...dependencies, 'org.junit.jupiter:junit-jupiter:6.1.3'].map((one) => `<dependency>${coordinates(one)}</dependency>`).join('')}</dependencies>
  <build><plugins>
    <plugin>${coordinates('org.apache.maven.plugins:maven-compiler-plugin:3.16.0')}</plugin>
    <plugin>${coordinates('org.apache.maven.plugins:maven-surefire-plugin:3.6.1')}</plugin>
  </plugins></build></project>`

t.test('JUnit', needs('mvn', '--version'), async (t) => {
  const { dir, sh, block, dropReset } = project(t)
  await sh('mkdir -p src/test/java && mv ExampleTest.java src/test/java')
  for (const [version, ...more] of [['6.13.5', 'org.bouncycastle:bcpkix-jdk18on:1.78.1'], ['7.0.1'], ['8.0.0']]) {
    writeFileSync(join(dir, 'pom.xml'), pomOf([`io.fabric8:kubernetes-client:${version}`, ...more]))
    t.match((await sh(`rm -rf target\n${block('JUnit', 'sh')}`)).stdout, 'Tests run: 2, Failures: 0, Errors: 0', `fabric8 ${version}`)
  }
  dropReset('src/test/java/ExampleTest.java')
  t.match((await sh(block('JUnit', 'sh'), 1)).stdout, 'already exists')
})

t.test('shell', needs('kubectl', 'version', '--client'), async (t) => {
  const script = `troupe up --runtime sim --nodes 0 -- sh -ec '
    id=$(troupe chaos inject api-error code=500 requests.resource=secrets requests.verb=create)
    kubectl create secret generic refused || troupe chaos heal "$id"'`
  t.equal((await project(t).sh(script)).stdout, 'fault-1 healed (hits: 1)\n')
})
