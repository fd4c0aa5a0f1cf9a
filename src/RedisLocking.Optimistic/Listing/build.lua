-- Builds the index of the keys, one step of a scan at a time. While it is built, new transactions already update it. An entry
-- that the scan finds exists, because the step that finds it also adds it.
--
-- A scan is complete only on the server on which it began. A step on another server, or after a process without an index has
-- written, tells the caller to begin again. Several processes can build at the same time. The first that ends its scan is
-- enough.
--
-- A repeated or late copy is harmless: it adds only entries that exist when it runs, and a step of another build is refused. A
-- late first step can begin a build, which the next listing joins.
--
-- KEYS[1]  a key of the hash slot that never exists, so that Redis refuses the step while the slot moves to another node
-- KEYS[2]  the revision
-- ARGV     the call and its parts (see Calls/parts.lua). The arguments of a part are
--          the cursor of the scan; '' begins it
--          what the last step returned as build and server, or 0 and ''
--          the pattern of the keys in Redis
--          the hash slot whose keys are indexed, or -1 for all
-- Returns  for each part
--          0                      begin again
--          1                      the index is complete
--          2, cursor, build, server   the scan goes on
-- Errors   LAYOUT, as the answer of a part: the revision is not one.
-- Needs    Calls/parts.lua, Calls/record.lua, Transactions/revision.lua, Transactions/index.lua
local KEYS_PER_STEP = 100

local function server_id()
  return string.match(redis.call('INFO', 'server'), 'run_id:(%x+)')
end

local function begin(index, last)
  local running = marks == '00' and redis.call('ZRANGEBYLEX', index, '[build', '(c', 'LIMIT', 0, 1)[1]
  if running then
    return tonumber(string.sub(running, 6))
  end
  local build = next_revision(last)
  redis.call('UNLINK', index)
  redis.call('ZADD', index, 0, 'build' .. string.format('%.0f', build))
  marks = '00'
  store_revision(KEYS[2], build)
  return build
end

local function is_entry(key, slot)
  if slot >= 0 and redis.call('CLUSTER', 'KEYSLOT', key) ~= slot then
    return false
  end
  return type(redis.pcall('HGET', key, 'v1')) == 'string'
end

local function run()
  local cursor, build, server, pattern, slot = take(), take(), take(), take(), take()
  local last, index, this_server = last_revision(KEYS[2]), index_of(KEYS[2]), server_id()
  if marks == '0' and redis.call('ZSCORE', index, 'complete') then
    tell(1)
    return false
  end

  if cursor == '' then
    cursor, build = '0', begin(index, last)
  elseif marks ~= '00' or server ~= this_server or not redis.call('ZSCORE', index, 'build' .. string.format('%.0f', build)) then
    tell(0)
    return false
  end

  local page = redis.call('SCAN', cursor, 'MATCH', pattern, 'COUNT', KEYS_PER_STEP)
  local found = {}
  for _, key in ipairs(page[2]) do
    if is_entry(key, slot) then
      found[#found + 1] = key
    end
  end
  update_index(KEYS[2], found, {})
  if page[1] ~= '0' then
    tell(2)
    tell(page[1])
    tell(build)
    tell(this_server)
    return false
  end

  redis.call('ZREM', index, 'build' .. string.format('%.0f', build))
  redis.call('ZADD', index, 0, 'complete')
  marks = '0'
  store_revision(KEYS[2], math.max(last, build))
  tell(1)
  return false
end

load_index()
return once(KEYS[1], 2, run, function() end)
