import { readFileSync } from 'node:fs'
import semver from 'semver'
import t from 'tap'

const read = (name: string) => JSON.parse(readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8'))

t.test('the shipped dependencies accept every Node that package.json promises', async (t) => {
  const promised = read('package.json').engines.node
  const packages = Object.entries(read('package-lock.json').packages).filter(
    ([, { engines, optional, dev }]) => engines?.node && !optional && !dev,
  )
  t.ok(packages.length > 10)
  t.notMatch(readFileSync(new URL('../../../.npmrc', import.meta.url), 'utf8'), 'engine-strict', 'development tools can only warn')
  const accepts = (range: string) => promised.split('||').every((line) => semver.satisfies(semver.minVersion(line), range))
  const majors = Array.from({ length: 20 }, (_, i) => `${20 + i}.99.0`).filter((version) => semver.satisfies(version, promised))
  const refusing = packages.filter(
    ([, { engines }]) => !accepts(engines.node) || majors.some((one) => !semver.satisfies(one, engines.node)),
  )
  t.same(
    refusing.map(([name]) => name),
    [],
  )
})
