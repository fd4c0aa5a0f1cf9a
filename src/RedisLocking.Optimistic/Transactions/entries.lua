-- Entries and groups during a transaction. Each is read when it is first needed, and written after the whole transaction
-- has been executed. A failed transaction therefore changes nothing, and each operation sees the writes before it.
--
-- An entry is a hash. The field v1 contains 'version create-revision modify-revision', and the field value contains the
-- value. The name v1 is the version of the layout: a hash without it was not written by this store.
-- The first version of an entry is its create revision. Each transaction that changes the entry raises the version by one
-- and also takes a new revision, so the version never exceeds the modify revision. If an entry is deleted and created
-- again, its new version is therefore greater than every version before.
-- A group is a hash. The field v1 contains 'revision members': the revision of the last change of a member, and the number
-- of members. A group without members is deleted. The field changed contains 'revision key': the member that was changed last.
-- The first release does not write it, so it counts only if it has the revision of the group.
--
-- KEYS     of the calling script: entries and groups, which are referred to by their position
-- ARGV     none
-- Returns  forget()                             clears what is known, before the next part
--          read(place, with_value)              a table with the entry; before is its version before the transaction
--          put(place, value, group, revision)   writes an entry
--          delete(place, group, revision)       deletes an entry
--          group_version(place)                 the version of a group
--          changed_member(place)                the key of the member that was changed last, or '' if it is unknown
--          write_back(revision)                 writes all changes, and returns whether there were any
--          An entry ends with its fields ends_at or ends_with (see set_end in Lifetimes/ends.lua), which a put clears.
-- Needs    Transactions/revision.lua, Transactions/index.lua, History/keep.lua, History/trim.lua, Lifetimes/ends.lua
local NUMBERS = '^(%d+) (%d+) (%d+)$'
-- The history needs the former values. These few are read together with the version, which saves a call for each.
local MAX_FORMER_VALUES = 32
local entries, groups
local former_values = 0

local function forget()
  entries, groups = {}, {}
end

local function not_ours(place, failure)
  if failure and not string.find(failure.err, 'WRONGTYPE', 1, true) then
    -- Another error, for example a missing permission.
    error(failure)
  end
  error({ err = 'LAYOUT ' .. KEYS[place] .. ' holds what this version did not write' })
end

local function load_entry(place, with_value)
  local key = KEYS[place]
  local numbers, value
  local found = with_value and redis.pcall('HMGET', key, 'v1', 'value') or redis.pcall('HGET', key, 'v1')
  if type(found) == 'table' then
    if found.err then
      not_ours(place, found)
    end
    numbers, value = found[1], found[2]
  else
    numbers = found
  end

  local entry = { version = 0, create = 0, modify = 0, value = false, before = 0, changed = false }
  if numbers then
    local version, create, modify = string.match(numbers, NUMBERS)
    if not version then
      not_ours(place)
    end
    entry.version, entry.create, entry.modify = tonumber(version), tonumber(create), tonumber(modify)
    entry.value, entry.numbers = value, numbers
  elseif redis.call('EXISTS', key) == 1 then
    not_ours(place)
  end
  entry.before = entry.version
  entries[place] = entry
  return entry
end

local function read(place, with_value)
  local entry = entries[place] or load_entry(place, with_value)
  if with_value and entry.version > 0 and not entry.value then
    entry.value = redis.call('HGET', KEYS[place], 'value')
  end
  return entry
end

local function read_group(place)
  local group = groups[place]
  if group then
    return group
  end
  local numbers = redis.pcall('HGET', KEYS[place], 'v1')
  if type(numbers) == 'table' then
    not_ours(place, numbers)
  end
  local version, members = string.match(numbers or '0 0', '^(%d+) (%d+)$')
  if not version then
    not_ours(place)
  end
  group = { version = tonumber(version), members = tonumber(members) }
  groups[place] = group
  return group
end

local function group_version(place)
  return read_group(place).version
end

local function changed_member(place)
  local group = read_group(place)
  local known = group.member or (group.version > 0 and redis.call('HGET', KEYS[place], 'changed')) or ''
  -- The key of a member is 'prefix:{tag}:key', and neither the prefix nor the tag contains a brace.
  local revision, member = string.match(known, '^(%d+) [^{]*{[^}]*}:(.*)$')
  return tonumber(revision) == group.version and member or ''
end

local function raise_group(place, members, revision, member)
  if place == 0 then
    return
  end
  local group = read_group(place)
  group.member = string.format('%.0f ', revision) .. KEYS[member]
  group.members = math.max(group.members + members, 0)
  group.version = group.members > 0 and revision or 0
  group.changed = true
end

-- Reads an entry that is about to change.
local function read_former(place)
  if not has_history or former_values == MAX_FORMER_VALUES then
    return read(place)
  end
  former_values = former_values + 1
  local entry = read(place, true)
  if not entry.changed then
    entry.former = entry.value
  end
  return entry
end

local function put(place, value, group, revision)
  local entry = read_former(place)
  local is_new = entry.version == 0
  if is_new then
    entry.version, entry.create = revision, revision
  elseif entry.modify ~= revision then
    entry.version = entry.version + 1
  end
  entry.modify, entry.value, entry.changed = revision, value, true
  entry.ends_at, entry.ends_with = nil, nil
  raise_group(group, is_new and 1 or 0, revision, place)
  return entry
end

local function delete(place, group, revision)
  local entry = read_former(place)
  local version = entry.version
  if version > 0 then
    entry.version, entry.create, entry.modify, entry.value, entry.changed = 0, 0, 0, nil, true
    entry.ends_at, entry.ends_with = nil, nil
    raise_group(group, -1, revision, place)
  end
  return version
end

-- The index comes first. If it cannot be written, for example because its hash slot is moving, nothing was changed.
local function index_changes()
  local created, deleted = {}, {}
  for place, entry in pairs(entries) do
    if entry.changed and (entry.version > 0) ~= (entry.before > 0) then
      local list = entry.version > 0 and created or deleted
      list[#list + 1] = KEYS[place]
    end
  end
  update_index(KEYS[2], created, deleted)
end

-- Returns the changes, or nil if there are none.
local function keep_history(revision)
  local changes = {}
  for place, entry in pairs(entries) do
    if entry.changed and (entry.version > 0 or entry.before > 0) then
      changes[#changes + 1] = { key = KEYS[place], is_new = entry.before == 0, numbers = entry.numbers, value = entry.former, ended = entry.ended }
    end
  end
  if #changes == 0 then
    return nil
  end
  load_trimming()
  if marks ~= '' then
    -- If the index cannot be used, this fails before the first write.
    redis.call('ZSCORE', index_of(KEYS[2]), 'complete')
  end
  keep_states(KEYS[2], changes, revision)
  return changes
end

local function write_back(revision)
  local wrote = false
  local changes = has_history and keep_history(revision)
  if marks ~= '' then
    load_index()
    index_changes()
  end
  for place, entry in pairs(entries) do
    if entry.changed then
      wrote = true
      if entry.version > 0 then
        redis.call('HSET', KEYS[place], 'v1', string.format('%.0f %.0f %.0f', entry.version, entry.create, entry.modify), 'value', entry.value)
      elseif entry.before > 0 then
        redis.call('DEL', KEYS[place])
      end
      if has_lifetimes or entry.ends_at or entry.ends_with then
        set_end(KEYS[2], KEYS[place], entry.ends_at, entry.ends_with)
      end
    end
  end
  for place, group in pairs(groups) do
    if group.changed then
      if group.members > 0 then
        redis.call('HSET', KEYS[place], 'v1', string.format('%.0f %.0f', group.version, group.members), 'changed', group.member)
      else
        redis.call('DEL', KEYS[place])
      end
    end
  end
  if changes then
    -- Some writers lack the permissions for this. The transaction is complete without it, and the next writer catches up.
    -- An error must not end the script after its writes. A refusal of these keys has ended it before, in keep_states.
    pcall(drop_old_states, KEYS[2], changes, revision)
  end
  return wrote
end
