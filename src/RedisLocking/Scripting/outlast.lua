-- Renews a key without ever shortening its TTL. A renewal that MaxHold has shortened may arrive late, when the lease id has passed
-- to the next holder of the process, which relies on the full TTL. (PEXPIRE has the option GT only from Redis 7 on.)
--
-- KEYS     none of its own
-- ARGV     none
-- Returns  outlast(key, ttl, left)  extends the TTL of the key to at least ttl ms. The caller can pass the current PTTL. Returns
--                                   the new one.
local function outlast(key, ttl, left)
  left = left or redis.call('PTTL', key)
  if left < tonumber(ttl) then
    redis.call('PEXPIRE', key, ttl)
    return tonumber(ttl)
  end
  return left
end
