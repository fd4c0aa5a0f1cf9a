-- Takes up to 64 locks that have room for another holder and no waiters, each for its own lease. If one of them is refused, the
-- others are not affected. An id that is refused and willing to wait joins the queue, so callers are served in their order.
--
-- KEYS[1]       the last token
-- KEYS[1+i]     the i-th lock
-- KEYS[1+n+i]   its queue, where n is the number of locks; a lock may occur several times, for several leases
-- ARGV[1]       the TTL in ms
-- ARGV[2]       how many tokens a mutex would reserve; these kinds get one
-- ARGV[3]       the TTL of a claim in ms
-- ARGV[4]       the beginning of the names of wake channels
-- ARGV[5]       when the provider was started, in ms on its own clock
-- ARGV[6]       how long a queue outlives its last ask, in ms
-- ARGV[6+i]     the i-th lease id, followed by '?' if it is willing to wait
-- Returns       one string of signed big-endian numbers of 8 bytes. If all locks were granted, it is one number: the token of
--               the first lock. That of the next lock is one more, and so on. Otherwise there is one number for each lock:
--               > 0     granted; this is its token
--               < 0     not granted; negated, it is ms + 2^28 * (how + 4 * in front). ms is the remaining TTL of the first lease that
--                       must end before. how is 0 for refused, 1 for queued, and 2 for queued and subscribed. in front is the number
--                       of waiters before this one.
--               -2^53   an error; a call for this lock alone returns it
--               Bit 62 is inverted if another provider uses a different number of permits for the semaphore.
-- Errors        LOCK, LAYOUT: a key holds what this version did not write, or the lock is one of another kind.
-- Late          It is never repeated. A late one takes only free locks, for ids that their process sweeps.
-- Needs         Scripting/token.lua, Scripting/bytes.lua, Scripting/layout.lua, Scripting/outlast.lua, Permits/holders.lua, Permits/handoff.lua
local FIXED = 6
local REFUSED, QUEUED, HEARD = 0, 1, 2
local MOST_IN_FRONT = 1048575

local n = #ARGV - FIXED
local ttl, _, claim, channels, since, queue_ttl = unpack(ARGV, 1, FIXED)

local is_quiet = redis.call('EXISTS', unpack(KEYS, 2, 2 * n + 1)) == 0

local ids, joins = {}, {}
for i = 1, n do
  local id = ARGV[FIXED + i]
  joins[i] = string.byte(id, -1) == 63
  ids[i] = joins[i] and string.sub(id, 1, -2) or id
end

-- For locks that this call has already handled: the kind of their holder, and their PTTL.
local taken_by, left = {}, {}

-- Usually none of the locks has a holder or a waiter, and none occurs twice in this call. Each reader or writer is then stored as
-- a string, and each permit in a new set. This counts how many locks, from the first, are granted in this way.
local first, failure
local granted = 0
if is_quiet then
  first, failure = next_token(KEYS[1])
  if failure then
    return failure
  end
  local permits_end
  while granted < n do
    local lock, id = KEYS[2 + granted], ids[granted + 1]
    local kind, permits = kind_of(id)
    if taken_by[lock] then
      break
    elseif kind == 'r' or kind == 'w' then
      redis.call('SET', lock, id, 'PX', ttl)
    elseif kind == 's' then
      permits_end = permits_end or string.format('%.0f', now() + ttl)
      redis.call('ZADD', lock, permits_end, id, 'inf', 'size/' .. permits .. '/' .. since)
      redis.call('PEXPIRE', lock, ttl)
    else
      break
    end
    taken_by[lock] = kind
    granted = granted + 1
  end
  if granted == n then
    keep_token(KEYS[1], first + n - 1)
    return as_bytes(first)
  end
end

-- A lock may occur many times in one call, so facts that cannot change during the call are read only once.
local waited_for = {}

local function somebody_waits(queue)
  if waited_for[queue] == nil then
    waited_for[queue] = not is_quiet and redis.call('EXISTS', queue) == 1
  end
  return waited_for[queue]
end

-- First apply the number of permits that the newest provider uses. Then grant the lock to waiters, which come before new callers.
-- This also drops waiters whose processes have died.
local failures, other_size = {}, {}
if not is_quiet then
  local looked_at = {}
  for i = 1, n do
    local lock, queue = KEYS[1 + i], KEYS[1 + n + i]
    local kind, believed = kind_of(ids[i])
    local asked = kind == 'u' and i or kind .. believed
    looked_at[lock] = looked_at[lock] or {}
    local alike = looked_at[lock][asked]
    if alike then
      failures[i], other_size[i] = failures[alike], other_size[alike]
    else
      looked_at[lock][asked] = i
      local _, ends, failure = admits(lock, ids[i])
      failures[i] = failure
      if failure and n == 1 then
        return failure
      end
      other_size[i] = ends and offer_size(lock, ids[i], since)
      if redis.call('EXISTS', queue) == 1 then
        hand_off(lock, queue, KEYS[1], claim, channels)
      end
    end
  end
end

if not first then
  first, failure = next_token(KEYS[1])
  if failure then
    return failure
  end
end

local next_free = first + granted
local replies

local function reply(i, number)
  if not replies and (number < 0 or other_size[i]) then
    replies = {}
    for before = 1, i - 1 do
      replies[before] = as_bytes(first + before - 1)
    end
  end
  if replies then
    replies[i] = as_bytes(number)
  end
  if other_size[i] then
    replies[i] = string.char(bit.bxor(string.byte(replies[i]), 0x40)) .. string.sub(replies[i], 2)
  end
end

local function refuse(i, lock, queue, id, ends)
  local how, in_front = REFUSED, 0
  if joins[i] and not is_refused(lock, queue, id, channels) then
    how = join(queue, id, nil, channels, queue_ttl) and HEARD or QUEUED
    waited_for[queue] = true
    in_front = math.min(redis.call('ZRANK', queue, id), MOST_IN_FRONT)
  end
  reply(i, -(math.max((ends or now()) - now(), 1) + 268435456 * (how + 4 * in_front)))
end

-- Readers that join a lock which this call has granted to a reader are added with one ZADD, before anything else reads the lock.
local joining, readers_end = {}, nil

local function let_in(lock)
  if joining[lock] then
    redis.call('ZADD', lock, unpack(joining[lock]))
    left[lock] = outlast(lock, ttl, left[lock])
    joining[lock] = nil
  end
end

for i = granted + 1, n do
  local lock, queue, id = KEYS[1 + i], KEYS[1 + n + i], ids[i]
  local kind = kind_of(id)
  local joins_reader = kind == 'r' and taken_by[lock] == 'r' and not somebody_waits(queue)
  local is_free = is_quiet and not taken_by[lock]
  local admitted, ends, failed = joins_reader or (is_free and kind ~= 'u'), nil, failures[i]
  if joins_reader then
    spread(lock)
    readers_end = readers_end or string.format('%.0f', now() + ttl)
    local readers = joining[lock] or {}
    readers[#readers + 1] = readers_end
    readers[#readers + 1] = id
    joining[lock] = readers
  else
    let_in(lock)
    if not failed and not is_free then
      admitted, ends, failed = admits(lock, id)
      admitted = admitted and (kind == 'u' or not somebody_waits(queue))
    end
  end

  if failed then
    reply(i, -9007199254740992)
  elseif admitted then
    if not joins_reader then
      left[lock] = hold(lock, id, ttl, since, is_free and -2 or left[lock])
    end
    taken_by[lock] = kind
    reply(i, next_free)
    next_free = next_free + 1
  else
    refuse(i, lock, queue, id, ends)
    taken_by[lock] = taken_by[lock] or '?'
  end
end

for lock in pairs(joining) do
  let_in(lock)
end

if next_free > first then
  keep_token(KEYS[1], next_free - 1)
end
return replies and table.concat(replies) or as_bytes(first)
