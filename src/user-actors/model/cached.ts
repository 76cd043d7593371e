interface Cache<K, V> {
  get(key: K): V | undefined
  set(key: K, value: V): unknown
}

/** The value of `key`, which is created at its first use. */
export function cached<K, V>(cache: Cache<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = cache.get(key)
  if (value === undefined) cache.set(key, (value = create()))
  return value
}
