-- Shows a script only the hash slot of its first key, and slot 0 if it has no key.
local refuses = ...
local pass = send

local function tag_of(key)
  local tag = string.match(key, '^[^{]*{([^}]*)}')
  return tag ~= '' and tag or key
end

local function slot_of(tag)
  local crc = 0
  for position = 1, #tag do
    crc = bit.bxor(crc, string.byte(tag, position) * 256)
    for _ = 1, 8 do
      crc = bit.bxor(crc * 2 % 65536, crc >= 32768 and 0x1021 or 0)
    end
  end
  return crc % 16384
end

local own_tag = tag_of(KEYS[1] or '')
local own_slot = slot_of(own_tag)

local function is_local(key)
  local tag = tag_of(key)
  return tag == own_tag or slot_of(tag) == own_slot
end

local function only_local(keys)
  local kept = {}
  for _, key in ipairs(keys) do
    kept[#kept + 1] = is_local(key) and key or nil
  end
  return kept
end

return function(command)
  local first, last, step = key_positions(command)
  for position = first, last, step do
    local key = tostring(command[position])
    if not is_local(key) then
      if refuses then
        return { err = 'ERR Script attempted to access a non local key in a cluster node' }
      end
      command[position] = 'stray:' .. own_slot .. ':' .. key
    end
  end

  local reply = pass(command)
  if command[1] == 'SCAN' and not reply.err then
    reply[2] = only_local(reply[2])
  elseif command[1] == 'KEYS' and not reply.err then
    reply = only_local(reply)
  end
  return reply
end
