/** The results and costs of CEL expressions across Kubernetes' function libraries, compared with kube-apiserver 1.36. */
import t from 'tap'
import { declare, namedTypesOf } from '../../../../src/kubernetes/api/cel/declarations.js'
import { type Environment, functions } from '../../../../src/kubernetes/api/cel/environment.js'
import { CompileError, compile } from '../../../../src/kubernetes/api/cel/program.js'
import { typedValue } from '../../../../src/kubernetes/api/cel/typed-values.js'
import { CelError } from '../../../../src/kubernetes/api/cel/values.js'
import type { Schema } from '../../../../src/kubernetes/api/validation/apiextensions/schema-parts.js'

const text = { type: 'string' }
const item: Schema = { type: 'object', properties: { k: text, v: { type: 'integer' } } }
const schema: Schema = {
  type: 'object',
  properties: {
    a: text,
    d: { type: 'number' },
    i: { type: 'integer' },
    x: { 'x-kubernetes-int-or-string': true },
    l: { type: 'array', items: { type: 'integer' } },
    s: { type: 'array', maxItems: 10, items: { type: 'string', maxLength: 20 } },
    m: { type: 'object', additionalProperties: text },
    set: { type: 'array', 'x-kubernetes-list-type': 'set', items: text },
    lm: { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['k'], items: item },
    t: { type: 'string', format: 'date-time' },
    du: { type: 'string', format: 'duration' },
    b: { type: 'string', format: 'byte' },
    'x-y': text,
  },
}
const self = {
  a: 'x',
  d: 1.5,
  i: 3,
  l: [1, 2, 3],
  x: 's',
  s: ['b', 'a', 'c'],
  m: { p: '1', q: '2' },
  set: ['a', 'b'],
  lm: [
    { k: 'a', v: 1 },
    { k: 'b', v: 2 },
  ],
  t: '2020-02-03T04:05:06.789Z',
  du: '1h2m',
  b: 'aGk=',
  'x-y': 'z',
}

/** [expression, result, cost]. A result that starts with `!` is an error. */
const expressions: readonly (readonly [string, string, number])[] = [
  ['"%f %.2f %e %.1e".format([1234567.891, 1234.5, 1234.5, 0.00012])', '1,234,567.891000 1,234.50 1.234500×10⁰³ 1.200000×10⁻⁰⁴', 2],
  ['"%.0f %.0f %.1f".format([2.5, 3.5, 0.25])', '2 4 0.2', 2],
  ['"%s".format([[1.5,2.0,-0.5]])', '[1.500000, 2.000000, -0.500000]', 1],
  ['"%f".format([1e25])', '10,000,000,000,000,000,905,969,664.000000', 1],
  ['"%s|%s".format([1e100, 0.1])', '1e+100|0.1', 1],
  ['"%s %s".format([duration("1h"), timestamp("2020-01-01T00:00:00.5Z")])', '3600s 2020-01-01T00:00:00.5Z', 1],
  ['"%x %X %o %b".format([255, 255, 8, -5])', 'ff FF 10 -101', 2],
  ['string(self.t) + string(self.du) + string(self.b)', '2020-02-03T04:05:06.789Z3720shi', 16],
  ['string(self.t.getHours()) + string(self.t.getDayOfYear()) + string(self.t.getMilliseconds("America/New_York"))', '433789', 14],
  ['string(self.t.getHours("America/New_York")) + string(self.t.getDate("+05:30"))+ string(self.t.getDayOfWeek("-03:30"))', '2331', 14],
  ['self.s.join(",") + self.s.sort().join("-") + self.s.min() + self.s.max()', 'b,a,ca-b-cac', 44],
  ['string(self.l.sum()) + string(self.l.indexOf(2)) + string(self.s.isSorted())', '61false', 17],
  ['string(self.set == ["b","a"]) + string(self.set + ["c","a"] == ["c","b","a"])', 'truetrue', 10],
  ['string(self.lm == self.lm) + string(self.lm.exists(e, e.k == "b" && e.v == 2))', 'truetrue', 28],
  ['string(self.m.all(k, self.m[k] != "")) + string("p" in self.m)', 'truetrue', 21],
  ['self.m.transformList(k, v, k + v).sort().join(",")', 'p1,q2', 53],
  ['string(self.m.transformMap(k, v, v + "!")["p"])', '1!', 16],
  ['string(self.l.transformMapEntry(i, v, {string(v): i}).size())', '3', 110],
  ['string(self.s.transformList(i, v, i > 0, v).size())', '2', 37],
  ['string(self.x__dash__y == "z")', 'true', 4],
  ['self.a.replace("x", "yy") + "abc".replace("", "-") + "aaa".replace("a","b",2)', 'yy-a-b-c-bba', 8],
  ['string("a,b,c".split(",").size()) + string("abc".split("").size()) + string("a,b,c".split(",", 2).size())', '332', 11],
  ['string("hello".find("l+")) + string("hello".findAll("l").size()) + string("hello".findAll("l", 1).size())', 'll21', 10],
  ['string(quantity("1.5Gi").isGreaterThan(quantity("1G"))) + string(quantity("50k").add(20).asInteger())', 'true50020', 9],
  ['string(quantity("1").add(quantity("500m")).asApproximateFloat()) + string(quantity("100m").isInteger())', '1.5false', 9],
  [
    'string(ip("192.168.0.1").isGlobalUnicast()) + string(ip("::1").isLoopback()) + string(ip("::1").family()) + string(ip("10.0.0.1"))',
    'truetrue610.0.0.1',
    16,
  ],
  [
    'string(cidr("10.0.0.0/8").containsIP("10.1.1.1")) + string(cidr("10.0.0.0/8").containsCIDR("10.1.0.0/16")) + string(cidr("10.1.1.1/8").masked())',
    'truetrue10.0.0.0/8',
    17,
  ],
  ['string(isIP("1.2.3")) + string(isCIDR("1.2.3.4/33")) + string(ip.isCanonical("::01"))', 'falsefalsefalse', 9],
  [
    'url("https://user:pw@example.com:80/a%20b/c?x=1&y=a+b&x=2#frag").getHost() + url("https://[::1]:80/p").getHostname() + url("https://[::1]:80/p").getPort()',
    'example.com:80::180',
    17,
  ],
  [
    'url("/abs/path?q=1").getEscapedPath() + url("http://h").getScheme() + string(url("https://e/?x=1&x=2").getQuery()["x"].size())',
    '/abs/pathhttp2',
    16,
  ],
  ['string(isURL("../rel")) + string(isURL("https://a b/")) + string(isURL("http://[::1"))', 'falsefalsefalse', 9],
  [
    'string(semver("1.2.3").isLessThan(semver("1.10.0-alpha"))) + string(semver("v1.2",true).minor()) + string(isSemver("1.2"))',
    'true2false',
    12,
  ],
  [
    'string(format.dns1123Label().validate("Bad_Name").hasValue()) + format.dns1123Label().validate("Bad_Name").value().join(";")',
    "truea lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')",
    92,
  ],
  ['string(format.named("uri").value().validate("x").hasValue()) + string(format.named("nope").hasValue())', 'truefalse', 284],
  [
    'format.uuid().validate("x").orValue(["fine"])[0] + format.qualifiedName().validate("a/b").orValue(["fine"])[0]',
    'does not match the UUID formatfine',
    43,
  ],
  ['string(optional.of(1).optMap(x, x + 1).value()) + string(optional.none().optMap(x, x).hasValue())', '2false', 15],
  ['string(self.?a.orValue("none")) + string(self.m.?zzz.orValue("none")) + string(self.l[?10].hasValue())', 'xnonefalse', 12],
  ['string(lists.range(5).sum()) + string([1,1,2].distinct().size()) + string([1,2].reverse()[0])', '1022', 71],
  ['string(sets.contains([1,2],[1])) + string(sets.equivalent([1,2],[2,1,1])) + string(sets.intersects([1],[2]))', 'truetruefalse', 24],
  ['strings.quote("a\\"b\\n") + "Hello".lowerAscii() + "héllo".upperAscii() + "  x ".trim()', '"a\\"b\\n"helloHéLLOx', 10],
  ['"héllo".substring(1,3) + "héllo".charAt(1) + string("héllo".indexOf("l")) + string("héllo".lastIndexOf("l"))', 'élé23', 7],
  ['string("abc".size()) + string(size([1,2])) + string({"a":1}.size()) + string(b"abc".size())', '3213', 11],
  ['string(type(1) == int) + string(type(self.l) == list) + string(type(self) == type(self.m))', 'truetruetrue', 17],
  ['string(1 < 2.5) + string(dyn(1) == 1.0) + string(1u < 2) + string("a" < "b")', 'truetruetruetrue', 13],
  ['string(self.i > 2 ? self.a : "no") + (self.i > 5 ? "big" : self.i > 2 ? "mid" : "small")', 'xmid', 12],
  ['string(has(self.a) && has(self.m.p) && !has(self.m.zz))', 'true', 7],
  ['string(self.l.map(x, x * 2).filter(x, x > 2).size()) + string(self.l.exists_one(x, x == 1))', '2true', 94],
  ['string(self.l.all(i, v, v > i)) + string(self.l.exists(i, v, i == v))', 'truefalse', 48],
  [
    'string(duration("1h") + duration("30m")) + string(self.t + duration("24h")) + string(self.t - timestamp("2020-01-01T00:00:00Z"))',
    '5400s2020-02-04T04:05:06.789Z2865906.789s',
    18,
  ],
  ['string(int(self.t)) + string(int("42")) + string(double("1.5")) + string(uint(3)) + string(bool("true"))', '1580702706421.53true', 12],
  ['string(self.l[0] / 0)', '!division by zero', 5],
  ['string([1,2,3][1] % 2) + string(-self.i) + string(7 / 2) + string(-7 / 2) + string(-7 % 3)', '0-33-3-1', 18],
  ['string(self.s[0] in ["a","b"]) + string(self.i in [1,2,3]) + string(2 in self.l) + string(self.a in [])', 'truetruetruefalse', 18],
  ['string([self.a, "b"].exists(x, x in self.s))', 'true', 34],
  ['string(cidr("2001:db8::/32").prefixLength()) + string(cidr("2001:db8::/32").ip())', '322001:db8::', 10],
  ['string(self.set.exists(x, x == "a") || self.l[10] == 1)', 'true', 13],
  ['string(self.l[10] == 1 && false)', 'false', 5],
  ['string([1,2,3,4,5].all(x, x < 10) && [1].exists(y, y == 1))', 'true', 34],
  ['string(self.s.map(x, x + self.a).join("")) + string(self.s.first().value()) + string(self.s.last().value())', 'bxaxcxbc', 66],
  ['string([?self.?a, ?self.m.?zz].size()) + string({?"k": self.m.?zz}.size())', '10', 51],
  ['string(self.l.sortBy(x, self.l[0] - x)[0]) + string(self.lm.map(e, e.v).sum())', '33', 123],
  ['string(dyn(self).a)', 'x', 5],
  ['string(self.lm.map(e, {"k": e.k}).size())', '2', 93],
]
const declaration = declare(schema, false)
const types = declaration && namedTypesOf(declaration, 'selfType')
const environment: Environment = {
  variables: new Map(types ? [['self', types.type]] : []),
  functions,
  struct: (name) => types?.structs.get(name),
}

t.test('expressions have the expected result and cost', async (t) => {
  for (const [expression, expected, expectedCost] of expressions) {
    const program = compile(expression, environment)
    if (program instanceof CompileError) {
      t.fail(expression, { program })
      continue
    }
    const { value, cost } = program.run((name) => (name === 'self' ? typedValue(self, schema) : undefined))
    t.strictSame([value instanceof CelError ? `!${value.message}` : value, cost], [expected, expectedCost], expression)
  }
})

/** [expression, compile error]. */
const compileErrors: readonly (readonly [string, string])[] = [
  [
    'self.a ==',
    "ERROR: <input>:1:10: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}\n | self.a ==\n | .........^",
  ],
  [
    'self.a = 1',
    "ERROR: <input>:1:8: Syntax error: token recognition error at: '= '\n | self.a = 1\n | .......^\nERROR: <input>:1:10: Syntax error: extraneous input '1' expecting <EOF>\n | self.a = 1\n | .........^",
  ],
  ['(self.a', "ERROR: <input>:1:8: Syntax error: missing ')' at '<EOF>'\n | (self.a\n | .......^"],
  ['self.a)', "ERROR: <input>:1:7: Syntax error: extraneous input ')' expecting <EOF>\n | self.a)\n | ......^"],
  ['self..a', "ERROR: <input>:1:6: Syntax error: no viable alternative at input '..'\n | self..a\n | .....^"],
  ['[1,2', "ERROR: <input>:1:5: Syntax error: mismatched input '<EOF>' expecting {']', ','}\n | [1,2\n | ....^"],
  ['{1}', "ERROR: <input>:1:3: Syntax error: mismatched input '}' expecting ':'\n | {1}\n | ..^"],
  [
    '"abc',
    "ERROR: <input>:1:1: Syntax error: token recognition error at: '\"abc'\n | \"abc\n | ^\nERROR: <input>:1:5: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}\n | \"abc\n | ....^",
  ],
  ['self.a self', "ERROR: <input>:1:8: Syntax error: extraneous input 'self' expecting <EOF>\n | self.a self\n | .......^"],
  ['a ? b', "ERROR: <input>:1:6: Syntax error: mismatched input '<EOF>' expecting ':'\n | a ? b\n | .....^"],
  [
    'self.f(',
    "ERROR: <input>:1:8: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', ')', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}\n | self.f(\n | .......^",
  ],
  ['for', 'ERROR: <input>:1:1: reserved identifier: for\n | for\n | ^'],
  ['9999999999999999999999', 'ERROR: <input>:1:1: invalid int literal\n | 9999999999999999999999\n | ^'],
  ['self.all(1, true)', 'ERROR: <input>:1:10: argument must be a simple name\n | self.all(1, true)\n | .........^'],
  ['has(self)', 'ERROR: <input>:1:5: invalid argument to has() macro\n | has(self)\n | ....^'],
  ['self.nope == 1', "ERROR: <input>:1:5: undefined field 'nope'\n | self.nope == 1\n | ....^"],
  ['nope == 1', "ERROR: <input>:1:1: undeclared reference to 'nope' (in container '')\n | nope == 1\n | ^"],
  ['self.a == 1', "ERROR: <input>:1:8: found no matching overload for '_==_' applied to '(string, int)'\n | self.a == 1\n | .......^"],
  ['self.a.nope()', "ERROR: <input>:1:12: undeclared reference to 'nope' (in container '')\n | self.a.nope()\n | ...........^"],
  [
    'self.l.exists(x, x == "a")',
    "ERROR: <input>:1:20: found no matching overload for '_==_' applied to '(int, string)'\n | self.l.exists(x, x == \"a\")\n | ...................^",
  ],
  ['[1, "a"].size() == 1', "ERROR: <input>:1:5: expected type 'int' but found 'string'\n | [1, \"a\"].size() == 1\n | ....^"],
  ['duration("x") == duration("1s")', 'ERROR: <input>:1:10: invalid duration argument\n | duration("x") == duration("1s")\n | .........^'],
  ['self.a.matches("[")', 'ERROR: <input>:1:16: invalid matches argument\n | self.a.matches("[")\n | ...............^'],
  [
    '"%d".format(["x"]) == ""',
    'ERROR: <input>:1:14: error during formatting: decimal clause can only be used on integers, was given string\n | "%d".format(["x"]) == ""\n | .............^',
  ],
  [
    '"%s".format([1, 2]) == ""',
    'ERROR: <input>:1:12: too many arguments supplied to string.format (expected 1, got 2)\n | "%s".format([1, 2]) == ""\n | ...........^',
  ],
  [
    'self.i && true || "x"',
    "ERROR: <input>:1:5: expected type 'bool' but found 'int'\n | self.i && true || \"x\"\n | ....^\nERROR: <input>:1:19: expected type 'bool' but found 'string'\n | self.i && true || \"x\"\n | ..................^",
  ],
  ['self.l.map(1, 2) == []', 'ERROR: <input>:1:12: argument is not an identifier\n | self.l.map(1, 2) == []\n | ...........^'],
  ['self.a.b == 1', "ERROR: <input>:1:7: type 'string' does not support field selection\n | self.a.b == 1\n | ......^"],
  ['tü == 1', "ERROR: <input>:1:2: Syntax error: token recognition error at: 'ü'\n | tü == 1\n | .＾"],
  ['1 +\n  x == 2', "ERROR: <input>:2:3: undeclared reference to 'x' (in container '')\n |   x == 2\n | ..^"],
  ['int("x") == 1', "type conversion error from 'string' to 'int'"],
  ['self.a.find("[") == ""', 'error parsing regexp: missing closing ]: `[`'],
]

t.test('compile errors match upstream’s messages', async (t) => {
  for (const [expression, expected] of compileErrors) {
    const program = compile(expression, environment)
    t.equal(program instanceof CompileError ? program.message : 'nothing', expected, expression)
  }
})

t.test('an optional that holds null has a value', async (t) => {
  const run = (expression: string) => compile(expression, environment).run(() => undefined).value
  t.equal(run('optional.of(null).value()'), null)
  t.match(run('optional.none().value()'), { message: 'optional.none() dereference' })
})
