-- Replaces the server's clock, so that two runs of a history produce identical keys. The last argument is the time in microseconds.
-- Expiration times are stored in a hash instead of on the keys.
local server = redis
local virtual_us = tonumber(table.remove(ARGV))
local virtual_ms = math.floor(virtual_us / 1000)
local expirations = string.match(KEYS[1], '^[^:]*') .. ':expirations'

local function forget_if_missing(key)
  if server.call('EXISTS', key) == 0 then
    server.call('HDEL', expirations, key)
  end
end

for _, key in ipairs(server.call('HKEYS', expirations)) do
  if tonumber(server.call('HGET', expirations, key)) < virtual_ms then
    server.call('DEL', key)
    forget_if_missing(key)
  end
end

local function with_virtual_time(run)
  return function(...)
    local command, key, value, _, ttl = ...
    if command == 'TIME' then
      return { tostring(math.floor(virtual_us / 1000000)), tostring(virtual_us % 1000000) }
    elseif command == 'PTTL' then
      local expires = server.call('HGET', expirations, key)
      return expires and expires - virtual_ms or run(...)
    elseif command == 'PEXPIRE' then
      server.call('HSET', expirations, key, virtual_ms + value)
      forget_if_missing(key)
      return server.call('EXISTS', key)
    elseif command == 'SET' and ttl then
      server.call('HSET', expirations, key, virtual_ms + ttl)
      return run('SET', key, value)
    end

    local reply = run(...)
    for _, declared in ipairs(KEYS) do
      forget_if_missing(declared)
    end
    return reply
  end
end

local redis = setmetatable({ call = with_virtual_time(server.call), pcall = with_virtual_time(server.pcall) }, { __index = server })
