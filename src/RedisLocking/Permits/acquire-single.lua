-- Acquires a single lock that has room and no waiters, with as few commands as possible. Otherwise, the script continues with acquire.lua,
-- which also handles upgrades, a missing or expiring counter, and a denied TIME command.
--
-- This file doesn't call Permits/holders.lua or Scripting/token.lua, because Lua creates the functions of a file on every call.
--
-- KEYS     as in Permits/acquire.lua
-- ARGV     as in Permits/acquire.lua
-- Returns  as in Permits/acquire.lua, or nothing if the script continues. Scripting/bytes.lua explains the format.
-- Needs    Permits/room.lua
local function acquire_single(counter, lock, queue, ttl, since, id)
  local call = redis.call

  -- The queue is counted twice, so 1 means that only the lock exists.
  local existing = call('EXISTS', lock, queue, queue)
  local kind, permits, wait_mark = string.match(id, '%d([rws])(%d*)(%??)$', -7)
  if existing > 1 or not kind or string.find(counter, ':expiring', -9, true) then
    return nil
  end

  local last, time = tonumber(redis.pcall('GET', counter) or 0), redis.pcall('TIME')
  local is_counter_valid = last and last > 0 and last <= 9007199254740990 and last % 1 == 0
  if not is_counter_valid or time.err then
    return nil
  end
  local now_us = time[1] * 1000000 + time[2]
  local now = math.floor(now_us / 1000)

  if existing == 1 then
    local sole_holder = kind ~= 's' and call('MGET', lock)[1]
    if sole_holder then
      -- A second reader converts the string of the first to a set.
      local left = kind == 'r' and string.find(sole_holder, '^%dr', -2) and call('PTTL', lock)
      if not left or left <= 0 then
        return nil
      end
      call('DEL', lock)
      call('ZADD', lock, now + left, sole_holder)
      call('PEXPIRE', lock, left)
    elseif (count_room(lock, kind, permits, now) or 0) < 1 then
      return nil
    end
  end

  -- Formatting a number is slow, so reuse the digits of TIME unless they lack leading zeros.
  local token, digits = math.max(last + 1, now_us), time[1] .. time[2]
  call('SET', counter, token == now_us and #digits == 16 and digits or string.format('%.0f', token))

  if wait_mark ~= '' then
    id = string.sub(id, 1, -2)
  end
  if existing == 1 then
    call('ZADD', lock, now + ttl, id)
    if call('PTTL', lock) < tonumber(ttl) then
      call('PEXPIRE', lock, ttl)
    end
  elseif kind == 's' then
    call('ZADD', lock, now + ttl, id, 'inf', 'size/' .. permits .. '/' .. since)
    call('PEXPIRE', lock, ttl)
  else
    call('SET', lock, id, 'PX', ttl)
  end
  return token
end

local single_token = #KEYS == 3 and acquire_single(KEYS[1], KEYS[2], KEYS[3], ARGV[1], ARGV[5], ARGV[7])
if single_token then
  return struct.pack('>i4I4', math.floor(single_token / 4294967296), single_token % 4294967296)
end
