-- The index of the keys of a store, or of a hash slot in a Cluster. It exists after the first listing, which builds it (see
-- Listing/build.lua). From then on, each transaction that creates or deletes entries updates it.
--
-- The index is a sorted set beside the revision. All scores are 0, so its members are in the order of their bytes:
--   complete        as long as the index has not been removed by somebody else
--   build revision  while the index is built: the revision at which that began
--   k key           each entry
--   g group } key   each member of a group
-- The members do not have the spaces shown here.
--
-- KEYS     of the calling script: the entries and the revision, whose names the functions get
-- ARGV     none
-- Returns  load_index()                                    makes the other functions
--          index_of(revision_key)                          the key of the index
--          name_of(entry_key)                              the application's key of an entry
--          group_of(name)                                  the group of an application's key, or nil
--          key_of(name, prefix, partition)                 the key in Redis of an application's key; partition is '' without one
--          update_index(revision_key, created, deleted)    adds and removes entries; both are lists of keys in Redis
-- Undeclared  the index
local index_of, name_of, group_of, key_of, update_index

-- Most transactions need none of these functions, so they are made on demand.
local function load_index()
  if index_of then
    return
  end
  function index_of(revision_key)
    return revision_key .. ':index'
  end

  -- The forms are those of StoreKeys: 'prefix:{tag}:key', or 'prefix:{escaped key}'.
  function name_of(entry_key)
    local tag, name = string.match(entry_key, '^[^{]*{([^}]*)}:?(.*)$')
    if name ~= '' or not string.find(tag, '%', 1, true) then
      return name ~= '' and name or tag
    end
    return (string.gsub(tag, '%%%x%x', { ['%25'] = '%', ['%7B'] = '{', ['%7D'] = '}' }))
  end

  function group_of(name)
    return string.match(name, '^[^{]*{([^}]+)}')
  end

  function key_of(name, prefix, partition)
    local tag = partition ~= '' and partition or group_of(name)
    if tag then
      return prefix .. ':{' .. tag .. '}:' .. name
    end
    return prefix .. ':{' .. string.gsub(name, '[%%{}]', { ['%'] = '%25', ['{'] = '%7B', ['}'] = '%7D' }) .. '}'
  end

  -- ZADD takes a score before each member. ZREM takes only the members, so its score is nil.
  local function add_members(arguments, entry_key, score)
    local name = name_of(entry_key)
    local group = group_of(name)
    for _, member in ipairs({ 'k' .. name, group and 'g' .. group .. '}' .. name }) do
      if score then
        arguments[#arguments + 1] = score
      end
      arguments[#arguments + 1] = member
    end
  end

  function update_index(revision_key, created, deleted)
    local added, removed = {}, {}
    for _, entry_key in ipairs(created) do
      add_members(added, entry_key, 0)
    end
    for _, entry_key in ipairs(deleted) do
      add_members(removed, entry_key)
    end
    if #added > 0 then
      redis.call('ZADD', index_of(revision_key), unpack(added))
    end
    if #removed > 0 then
      redis.call('ZREM', index_of(revision_key), unpack(removed))
    end
  end
end
