using RedisLocking.Scripting;

namespace RedisLocking.Administration;

/// <summary>Provides the scripts that inspect locks. The scripts that force-release a lock belong to its lock type.</summary>
internal static class AdministrationScripts
{
    public static readonly ServerScript Inspect = ServerScript.Load("Administration/inspect.lua");

    public static readonly ServerScript Describe = ServerScript.Load("Administration/describe.lua");
}
