import { readFileSync } from 'node:fs'
import semver from 'semver'
import t from 'tap'

const read = (name: string) => JSON.parse(readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8'))

t.test('npm ci accepts every Node that package.json promises', async (t) => {
  const promised = read('package.json').engines.node
  const packages = Object.entries(read('package-lock.json').packages).filter(([, { engines, optional }]) => engines?.node && !optional)
  t.ok(packages.length > 100)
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
