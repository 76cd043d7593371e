/** The worst-case cost or compile error of CEL device selectors, compared with kube-apiserver 1.36. */
import t from 'tap'
import { deviceExpression } from '../../../../src/kubernetes/api/cel/device.js'

const expressions: readonly (readonly [text: string, found: number | string])[] = [
  ['true', 0],
  ['1', 'must evaluate to bool or the unknown type, not int'],
  ['device', 'must evaluate to bool or the unknown type, not kubernetes.DRADevice'],
  ['device.driver', 'must evaluate to bool or the unknown type, not string'],
  ['device.attributes', 'must evaluate to bool or the unknown type, not map(string, map(string, google.protobuf.Any))'],
  ['device.noSuch', "compilation failed: ERROR: <input>:1:7: undefined field 'noSuch'\n | device.noSuch\n | ......^"],
  ['dyn(true)', 'must evaluate to bool or the unknown type, not dyn'],
  ['device.allowMultipleAllocations', 2],
  ['device.attributes["dra.example.com"].name', 4],
  ['device.attributes["no-such-domain"].noSuchAttr.isGreaterThan(quantity("0"))', 6],
  ['cel.bind(dra, device.attributes["dra.example.com"], dra.one && dra.two)', 17],
  [
    'cel.bind(dra.x, device.attributes["dra.example.com"], dra.name)',
    'compilation failed: ERROR: <input>:1:13: cel.bind() variable names must be simple identifiers\n | cel.bind(dra.x, device.attributes["dra.example.com"], dra.name)\n | ............^',
  ],
  [
    'device.bind(a, b, c)',
    "compilation failed: ERROR: <input>:1:12: undeclared reference to 'bind' (in container '')\n | device.bind(a, b, c)\n | ...........^\nERROR: <input>:1:13: undeclared reference to 'a' (in container '')\n | device.bind(a, b, c)\n | ............^\nERROR: <input>:1:16: undeclared reference to 'b' (in container '')\n | device.bind(a, b, c)\n | ...............^\nERROR: <input>:1:19: undeclared reference to 'c' (in container '')\n | device.bind(a, b, c)\n | ..................^",
  ],
  [
    'device.attributes["dra.example.com"].name.exists(x, x > 0)',
    'compilation failed: ERROR: <input>:1:37: expression of type \'any\' cannot be range of a comprehension (must be list, map, or dynamic)\n | device.attributes["dra.example.com"].name.exists(x, x > 0)\n | ....................................^',
  ],
  [
    'device.attributes["dra.example.com"].name.includes("fish")',
    'compilation failed: ERROR: <input>:1:51: undeclared reference to \'includes\' (in container \'\')\n | device.attributes["dra.example.com"].name.includes("fish")\n | ..................................................^',
  ],
  ['device.attributes["d"].name.isGreaterThan(semver("v0.0.1", true)) && isSemver("v1.0.0", true)', 7],
  ['"name" in device.capacity["d"] && device.capacity["d"].name.isGreaterThan(quantity("1Ki"))', 10],
  ['device.attributes.exists_one(x, x == "d")', 132],
  ['device.attributes["d"].exists_one(x, x == "services")', 133],
  ['device.attributes["d"].services.split("example").size() >= 2', 19],
  ['device.attributes["d"].services.matches("[^a]?sym")', 18],
  ['device.attributes.all(k, device.attributes.all(l, device.attributes.all(m, device.attributes.all(n, k == l && m == n))))', 22223043],
  ['[device.driver, "a"].exists(x, x == device.driver)', 41],
  ['device.attributes["d"].map(k, device.attributes["d"][k]).exists(v, v == "x")', 751],
  [
    'type(device) == kubernetes.DRADevice',
    'InternalError: program instantiation failed: reference to undefined type: kubernetes.DRADevice',
  ],
  ['device.driver.find("(") == ""', 'InternalError: program instantiation failed: error parsing regexp: missing closing ): `(`'],
  [
    '',
    `compilation failed: ERROR: <input>:1:0: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}`,
  ],
]

t.test('a device selector has upstream’s cost estimate or error message', async (t) => {
  const found = expressions.map(([text]) => {
    const compiled = deviceExpression(text)
    return [text, 'costMax' in compiled ? compiled.costMax : `${compiled.isInternal ? 'InternalError: ' : ''}${compiled.error}`]
  })
  t.strictSame(found, expressions)
})
