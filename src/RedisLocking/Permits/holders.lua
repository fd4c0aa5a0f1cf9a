-- The holders of locks that several callers can hold: reader-writer locks and semaphores.
--
-- The lock is a sorted set of lease ids. Each score is the end of the lease, in ms on this server's clock, and the TTL of the set is
-- the latest of them. Expired leases are removed before any decision. There is one cheaper form: a reader or writer that finds
-- the lock without holders and waiters is stored alone, with its id as a string and the TTL of its lease, like the holder of a
-- mutex. It is renewed and released in that form. Every other operation first converts the string to a set. A lock that is a
-- string therefore never has waiters, because a waiter has asked before it joined the queue.
--
-- The end of an id shows the kind of its lease:
--
--   …/12r    a reader; any number of them can hold the lock
--   …/12w    a writer; it excludes all others
--   …/13u12  an upgrade: the writer that the reader …/12r becomes. It replaces the reader when no other is left.
--   …/12s5   one permit of a semaphore that has 5 permits, according to its provider
--
-- The set of a semaphore also contains its number of permits, with an infinite score: size/5/1732184000000. The last part is the
-- time at which the provider was started that set it. The newest provider's number applies, as long as the semaphore is held.
--
-- KEYS     none of its own
-- ARGV     none
-- Returns  see each function. Those that can fail return an error reply as their last value, and then have changed nothing.
-- Needs    Scripting/clock.lua, Scripting/refusals.lua, Scripting/layout.lua, Scripting/session.lua, Scripting/outlast.lua

-- The remaining TTL of a single holder whose key was made persistent: three days, the longest time that an answer can contain.
local PERSISTED = 268435455

-- The server's clock in ms. It does not advance during a script.
local clock
local function now()
  clock = clock or clock_ms()
  return clock
end

-- Returns the value if the lock is a string: a single holder, the holder of a mutex, or other data. Returns false for a set and for
-- a missing key.
local function stands_alone(lock)
  return redis.call('MGET', lock)[1]
end

-- The remaining TTL of a single holder in ms.
local function left_alone(lock)
  local left = redis.call('PTTL', lock)
  return left < 0 and PERSISTED or left
end

-- Converts the lock of a single holder to a set, which all functions below expect. Deletes the key of an orphan.
local is_spread = {}
local function spread(lock)
  if is_spread[lock] then
    return
  end
  is_spread[lock] = true
  local id = stands_alone(lock)
  if id and is_orphan(lock, id) then
    redis.call('DEL', lock)
  end
  if not id or not kind_of(id) then
    return
  end
  local left = left_alone(lock)
  redis.call('DEL', lock)
  redis.call('ZADD', lock, now() + left, id)
  redis.call('PEXPIRE', lock, left)
end

-- The id of the reader that an upgrade replaces.
local function reader_of(upgrade)
  return (string.gsub(upgrade, '%d+u(%d+)$', '%1r'))
end

-- The holder whose lease ends first, and its end. Nil if the lock has no holder.
local function first_holder(lock, asked)
  spread(lock)
  local first = redis.pcall('ZRANGE', lock, 0, 0, 'WITHSCORES')
  if is_denied(first) then
    redis.call('ZRANGE', lock, 0, 0, 'WITHSCORES')
  end
  if first.err then
    return nil, nil, other_kind(lock, asked)
  end
  if not first[1] then
    return nil, nil, nil
  end
  if first[2] ~= 'inf' and tonumber(first[2]) <= now() then
    redis.call('ZREMRANGEBYSCORE', lock, '-inf', now())
    first = redis.call('ZRANGE', lock, 0, 0, 'WITHSCORES')
  end
  if first[2] == 'inf' then
    redis.call('DEL', lock)
    return nil, nil, nil
  end
  if first[1] and not kind_of(first[1]) then
    return nil, nil, other_kind(lock, asked)
  end
  return first[1], tonumber(first[2]), nil
end

-- The number of permits of a held semaphore, as the newest provider has set it.
local function size_of(lock)
  local size = redis.call('ZREVRANGE', lock, 0, 0)[1]
  local permits, since = string.match(size or '', '^size/(%d+)/(%d+)$')
  return tonumber(permits), tonumber(since), size
end

-- Sets the number of permits of a held semaphore if the caller's provider is the newest. Returns whether another number applies or
-- was replaced.
local function offer_size(lock, id, since)
  local kind, believed = kind_of(id)
  if kind ~= 's' then
    return false
  end
  local permits, stamp, size = size_of(lock)
  if not permits or permits == tonumber(believed) then
    return false
  end
  if tonumber(since) < stamp then
    return true
  end
  redis.call('ZREM', lock, size)
  redis.call('ZADD', lock, 'inf', 'size/' .. believed .. '/' .. since)
  return true
end

-- Whether the id can hold the lock together with its current holders, regardless of the queue. Also returns the end of the first lease.
local function admits(lock, id)
  local kind = kind_of(id)
  local first, ends, failure = first_holder(lock, kind)
  if failure then
    return nil, nil, failure
  end
  if not first then
    return kind ~= 'u', nil, nil
  end

  local held = kind_of(first)
  if (held == 's') ~= (kind == 's') then
    return nil, nil, other_kind(lock, kind)
  end
  if kind == 's' then
    return redis.call('ZCARD', lock) - 1 < (size_of(lock) or 0), ends, nil
  end
  if kind == 'u' then
    return first == reader_of(id) and redis.call('ZCARD', lock) == 1, ends, nil
  end
  return kind == 'r' and held == 'r', ends, nil
end

-- Adds the id as a holder for ttl ms. Call it only if there is room. An upgrade replaces its reader, and keeps at least the reader's
-- end, because its process relies on that until it learns of the grant. The caller can pass the current PTTL of the lock. Returns
-- the new one.
local function hold(lock, id, ttl, since, left)
  local kind, permits = kind_of(id)
  left = left or redis.call('PTTL', lock)
  local ends = now() + ttl
  if kind == 's' and left == -2 then
    redis.call('ZADD', lock, ends, id, 'inf', 'size/' .. permits .. '/' .. since)
  else
    if kind == 'u' then
      ends = math.max(ends, tonumber(redis.call('ZSCORE', lock, reader_of(id)) or 0))
    end
    redis.call('ZADD', lock, ends, id)
    if kind == 'u' then
      redis.call('ZREM', lock, reader_of(id))
    end
  end
  return outlast(lock, ttl, left)
end

-- The id by which the lock contains a lease, and its end. For a reader, this may be the id of its upgrade, if its process has not
-- learned of the grant yet. Nil if the lock does not contain the lease.
local function find(lock, id)
  local ends = redis.pcall('ZSCORE', lock, id)
  if is_denied(ends) then
    redis.call('ZSCORE', lock, id)
  end
  if type(ends) == 'table' then
    return nil, nil
  end
  if ends then
    return id, tonumber(ends)
  end
  if kind_of(id) == 'r' then
    local first = redis.call('ZRANGE', lock, 0, 0, 'WITHSCORES')
    if first[1] and kind_of(first[1]) == 'u' and reader_of(first[1]) == id then
      return first[1], tonumber(first[2])
    end
  end
  return nil, nil
end

-- Renews a lease that the lock contains, and never shortens it. The last argument is its current end.
local function prolong(lock, id, ttl, ends)
  -- At maxmemory, Redis lets a script add data only after it has written.
  redis.call('PEXPIRE', lock, math.max(redis.call('PTTL', lock), tonumber(ttl)))
  redis.call('ZADD', lock, 'XX', math.max(now() + ttl, ends), id)
end

-- Removes an id. Returns whether the lock contained it. Also deletes the number of permits with the last holder.
local function drop(lock, id)
  local removed = redis.pcall('ZREM', lock, id)
  if is_denied(removed) then
    redis.call('ZREM', lock, id)
  end
  if removed ~= 1 then
    return false
  end
  if kind_of(id) == 's' and redis.call('ZCARD', lock) == 1 then
    redis.call('DEL', lock)
  end
  return true
end

-- Same, but for a reader also removes its upgrade. For an upgrade it also removes the reader, which a leave that has overtaken the
-- release has brought back, or a replica that has missed the upgrade. The second result says so, because other readers may have entered.
local function remove(lock, id)
  if drop(lock, id) then
    return true
  end
  local kind = kind_of(id)
  local other = (kind == 'r' and find(lock, id)) or (kind == 'u' and reader_of(id))
  return other and drop(lock, other) or false, kind == 'u'
end
