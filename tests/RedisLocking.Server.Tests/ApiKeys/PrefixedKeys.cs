using RedisLocking.Server.Tests.Dashboard;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Two API keys with all scopes. One of them is restricted to the prefix <c>order:</c>.</summary>
internal static class PrefixedKeys
{
    public const string Restricted = "restricted";
    public const string Unrestricted = "unrestricted";

    public static readonly string[] Settings =
    [
        .. DashboardService.CreateKeySettings(0, Restricted, Restricted, "admin"), "Service:ApiKeys:0:Prefixes:0=order:",
        .. DashboardService.CreateKeySettings(1, Unrestricted, Unrestricted, "admin"),
    ];
}
