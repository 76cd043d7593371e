interface Cache<K, V> {
  get(key: K): V | undefined
  set(key: K, value: V): unknown
}

/** Returns the cached value of `key`. If there is none, it creates and caches one. */
export function cached<K, V>(cache: Cache<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = cache.get(key)
  if (value === undefined) cache.set(key, (value = create()))
  return value
}
