-- Takes a single lock that has neither holders nor waiters, with as few commands as possible. It stands before acquire.lua, which handles
-- all other cases: several locks, upgrades, counters that are missing or ':expiring' ('g', 103), and a refused TIME.
--
-- Lua creates the functions of the following files only if the script gets there.
--
-- KEYS     as in Permits/acquire.lua
-- ARGV     as in Permits/acquire.lua
-- Returns  as in Permits/acquire.lua, or nothing if the script continues. Scripting/bytes.lua explains the format.
if #KEYS == 3 and string.byte(KEYS[1], -1) ~= 103 and redis.call('EXISTS', KEYS[2], KEYS[3]) == 0 then
  local call, lock, ttl = redis.call, KEYS[2], ARGV[1]
  local id, kind, permits = string.match(ARGV[7], '^(.*%d([rws])(%d*))%??$')
  local last, time = tonumber(redis.pcall('GET', KEYS[1]) or 0), redis.pcall('TIME')
  if id and last and last > 0 and last <= 9007199254740990 and last % 1 == 0 and not time.err then
    local now = time[1] * 1000000 + time[2]
    local token = math.max(last + 1, now)
    call('SET', KEYS[1], string.format('%.0f', token))
    if kind == 's' then
      call('ZADD', lock, math.floor(now / 1000) + ttl, id, 'inf', 'size/' .. permits .. '/' .. ARGV[5])
      call('PEXPIRE', lock, ttl)
    else
      call('SET', lock, id, 'PX', ttl)
    end
    return struct.pack('>i4I4', math.floor(token / 4294967296), token % 4294967296)
  end
end
