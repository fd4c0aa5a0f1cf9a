using System.Reflection;

namespace RedisLocking.Core.Attributes.SetUp;

internal static class BuildTime
{
    /// <summary>
    /// Whether a tool has started the application only to write its OpenAPI document: that of Microsoft.Extensions.ApiDescription.Server, or of
    /// Swashbuckle. It serves no request, and the address of Redis may not be known yet.
    /// </summary>
    public static bool IsNow { get; } = Assembly.GetEntryAssembly()?.GetName().Name is "GetDocument.Insider" or "dotnet-swagger";
}
