using RedisLocking.Scripting;

namespace RedisLocking.Administration;

/// <summary>Provides the scripts that inspect locks. The scripts that force-release a lock belong to its lock type.</summary>
internal static class AdministrationScripts
{
    public static readonly RedisScript Inspect = RedisScript.Load("Administration/inspect.lua");

    public static readonly RedisScript Describe = RedisScript.Load("Administration/describe.lua");
}
