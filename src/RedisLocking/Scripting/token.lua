-- The fencing token, for the scripts that grant.
--
-- A token is greater than every earlier one of the same counter: max(last + 1, the server's clock in microseconds). A plain
-- counter starts again after a flush and repeats after a failover that lost writes; a clock in seconds repeats within the
-- second. This rises through both, as long as a new server's clock is not behind by more than the outage took. It fits in
-- 2^53, so Lua's numbers, JSON and JavaScript carry it exactly.
--
-- That holds only while the counter stays near the clock. So a block of tokens ends LEAD ahead of the clock at the latest, and
-- a missing counter begins there. Single tokens cannot outrun the clock, because a grant takes more than a microsecond.
--
-- The counter of a single lock ends with ':expiring'. It is kept for ten minutes, so that counters do not pile up.
--
-- KEYS     of the script that uses it: the key of the last token, a string of decimal digits
-- ARGV     none
-- Returns  last_token(key): the last token, 0 when there was none, and nil; or nil and an error reply.
--          next_token(key): the token and nil, or nil and an error reply. It only reads, so that an error leaves nothing
--          half done; the script stores the last token it gave with keep_token(key, token) once it grants.
--          tokens_from(first, wanted, locks): how many tokens each of these locks may have, from 1 to wanted.
-- Needs    Scripting/clock.lua
local LEAD = 2500

local function last_token(key)
  local last = redis.pcall('GET', key)
  if type(last) == 'table' then
    if not string.find(last.err, 'WRONGTYPE', 1, true) then
      -- Not about the key, but a missing permission, for example: ends the script with that error.
      redis.call('GET', key)
    end
    return nil, { err = 'LAYOUT the token counter is not a string' }
  end

  local number = 0
  if last then
    number = tonumber(last)
    if not number or number < 0 or number > 9007199254740990 or number ~= math.floor(number) then
      return nil, { err = 'LAYOUT the token counter is not a whole number below 2^53' }
    end
  end
  return number, nil
end

local function next_token(key)
  local number, failure = last_token(key)
  if failure then
    return nil, failure
  end
  -- A counter that was lost may have been ahead, in this very tick of the clock.
  local now, tick = clock_us()
  return math.max(number + 1, number == 0 and now + tick + LEAD + 1 or now), nil
end

local function tokens_from(first, wanted, locks)
  wanted = tonumber(wanted)
  return wanted == 1 and 1 or math.max(math.min(wanted, math.floor((clock_us() + LEAD + 1 - first) / locks)), 1)
end

local function keep_token(key, token)
  redis.call('SET', key, string.format('%.0f', token))
  if string.sub(key, -9) == ':expiring' then
    redis.call('PEXPIRE', key, 600000)
  end
end
