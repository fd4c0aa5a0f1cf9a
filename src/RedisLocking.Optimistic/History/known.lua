-- Finds the last change of a watch that the history has. A failover can lose changes that the watch has already returned.
--
-- A repeated or late copy is harmless, because the script only reads.
--
-- KEYS[1]  any key of the hash slot
-- KEYS[2]  the revision
-- ARGV     the call and its parts (see Calls/parts.lua). The arguments of a part are the number of ids, and the ids of changes, the
--          last one first
-- Returns  for each part the position of the first id that the history has, or 0
-- Needs    Calls/parts.lua, Calls/record.lua, History/keep.lua
local function run()
  for i = 1, take() do
    if has_change(KEYS[2], take()) then
      tell(i)
      return false
    end
  end
  tell(0)
  return false
end

load_history()
return once(KEYS[1], 2, run, function() end)
