/** A shard such as '2/4' is the second of four parts of a search, which can run on different machines. */

export const shardFormat = 'I/N with I from 1 to N, such as 2/4'

export const isShard = (text: string): boolean =>
  /^[1-9]\d{0,3}\/\d{1,4}$/.test(text) && Number(text.split('/')[0]) <= Number(text.split('/')[1])

/** Given each shard's digests of its inputs, returns the names of the inputs whose digests are not the same in all shards. */
export function differingInputs(all: readonly object[]): string[] {
  const names = new Set(all.flatMap((digests) => Object.keys(digests)))
  return [...names].filter((name) => new Set(all.map((digests) => Reflect.get(digests, name))).size > 1)
}

/** Whether the item with this hash belongs to the shard. Each hash belongs to exactly one of the N shards. */
export function isInShard(hash: number, shard: string): boolean {
  const [index = 1, count = 1] = shard.split('/').map(Number)
  return hash % count === index - 1
}
