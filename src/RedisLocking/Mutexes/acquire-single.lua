-- Acquires one mutex: it sets the lock's key with SET NX PX, and then issues a fencing token.
--
-- This is the fast path for the most common call. Mutexes/acquire.lua is appended to this file, and runs if this file doesn't return. It
-- handles multiple locks or tokens, sessions, other kinds of locks, and errors.
--
-- KEYS[1]  the counter, which stores the last fencing token
-- KEYS[2]  the lock
-- ARGV[1]  the TTL in ms
-- ARGV[2]  the number of tokens to reserve
-- ARGV[3]  the lease ID, which becomes the value of the lock
-- Returns  a signed number of 8 bytes (see Scripting/bytes.lua): the token if the lock was acquired, or the holder's remaining TTL in ms,
--          negated, if the lock is held
do
  local counter, lock = KEYS[1], KEYS[2]
  local ttl_ms, token_count, lease_id = ARGV[1], ARGV[2], ARGV[3]

  -- Lua represents every integer up to 2^53 exactly.
  local MAX_TOKEN = 2 ^ 53 - 1

  -- The lease ID of a mutex starts with 'v1/' and ends with a number. A waiting process appends '+'. Sessions and other kinds of locks have
  -- other suffixes.
  local MUTEX_LEASE_ID = '^v1/.*/%d+%+?$'

  local is_single_request = #KEYS == 2 and token_count == '1'

  -- A detached lease passes an ID that ends with '/', to be completed with its token. A counter that serves only one lock has a TTL.
  local must_append_token_to_id = string.sub(lease_id, -1) == '/'
  local must_expire_counter = string.sub(counter, -9) == ':expiring'
  local reply

  if is_single_request and not must_append_token_to_id and not must_expire_counter then
    -- The result is false if the key exists. Unlike redis.call, redis.pcall returns an error instead of raising it.
    local result = redis.pcall('SET', lock, lease_id, 'NX', 'PX', ttl_ms)
    local is_already_held = not result

    if is_already_held then
      local holder = redis.pcall('GET', lock)
      if type(holder) == 'string' and string.find(holder, MUTEX_LEASE_ID) then
        local remaining_ms = redis.call('PTTL', lock)
        if remaining_ms > 0 then
          reply = -remaining_ms
        end
      end
    elseif result.ok then
      -- A missing counter results in 0, and an error or other data in nil. Neither is valid here.
      local last_token = tonumber(redis.pcall('GET', counter) or 0)
      local time = redis.pcall('TIME')
      local is_counter_valid = last_token and last_token > 0 and last_token < MAX_TOKEN and last_token % 1 == 0

      if is_counter_valid and not time.err then
        -- The token follows the server's clock, so that it still increases after a failover has lost the latest value of the counter.
        local now_microseconds = time[1] * 1000000 + time[2]
        local token = math.max(last_token + 1, now_microseconds)
        local stored = redis.pcall('SET', counter, string.format('%.0f', token))
        if stored.ok then
          reply = token
        end
      end

      -- A lock must not be held without a token. Mutexes/acquire.lua starts over, and creates the counter or reports the error.
      if not reply then
        redis.call('DEL', lock)
      end
    end
  end

  if reply then
    -- Writes a big-endian 64-bit integer. This is copied from Scripting/bytes.lua, because Lua would create its function on every call.
    return struct.pack('>i4I4', math.floor(reply / 2 ^ 32), reply % 2 ^ 32)
  end
end
