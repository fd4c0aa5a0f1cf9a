-- Turns the scripts of a mutex into those of an election. It stands after Scripting/layout.lua. The scripts then accept the id
-- of a leader instead of the id of a mutex's holder. Queue, hand-off and tokens are the same.
--
-- KEYS     none of its own
-- ARGV     none
-- Returns  layout_error(value, lock)  nil, or the error reply for a value that is not the id of a leader
-- Overrides Scripting/layout.lua
local layout_error_of_mutex = layout_error
local function layout_error(value, lock)
  if type(value) == 'string' and string.sub(value, 1, 3) == 'v1/' then
    return not is_leader(value) and other_kind(lock, 'e') or nil
  end
  return layout_error_of_mutex(value, lock)
end
