// The part of the address behind the # names the page, so bookmarks and the back button work.

const defaultSort = "waiters";

/**
 * { page: "locks", search, prefix, sort, isGrouped } | { page: "lock", name } | { page: "contention" } | { page: "waits" } | { page: "jobs" }.
 * An invalid address shows the list.
 */
export function currentRoute() {
  const [path, query = ""] = split(location.hash.slice(1));
  if (path === "/contention") return { page: "contention" };
  if (path === "/waits") return { page: "waits" };
  if (path === "/jobs") return { page: "jobs" };
  if (path.startsWith("/lock/") && path.length > 6) {
    try {
      return { page: "lock", name: decodeURIComponent(path.slice(6)) };
    } catch {
      // The address was cut off inside an escape sequence, so it shows the list.
    }
  }
  const wanted = new URLSearchParams(query);
  const text = name => wanted.get(name) ?? "";
  return { page: "locks", search: text("search").trim(), prefix: text("prefix"), sort: text("sort") || defaultSort, isGrouped: text("by") === "group" };
}

export function listAddress({ search = "", prefix = "", sort = defaultSort, isGrouped = false }) {
  const query = new URLSearchParams();
  if (search !== "") query.set("search", search);
  if (prefix !== "") query.set("prefix", prefix);
  if (sort !== defaultSort) query.set("sort", sort);
  if (isGrouped) query.set("by", "group");
  return query.size > 0 ? `#/?${query}` : "#/";
}

export const lockAddress = name => `#/lock/${encodeURIComponent(name)}`;

// Question marks in names are encoded, so the first one ends the path.
function split(hash) {
  const at = hash.indexOf("?");
  return at < 0 ? [hash] : [hash.slice(0, at), hash.slice(at + 1)];
}
