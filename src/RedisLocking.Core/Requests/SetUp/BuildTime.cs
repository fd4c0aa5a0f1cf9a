using System.Reflection;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>Detects whether a build tool started the application.</summary>
internal static class BuildTime
{
    /// <summary>
    /// Gets a value indicating whether Microsoft.Extensions.ApiDescription.Server or Swashbuckle started the application only to generate its OpenAPI
    /// document. The application then serves no requests, and the Redis address might not be configured.
    /// </summary>
    public static bool IsGeneratingDocument { get; } = Assembly.GetEntryAssembly()?.GetName().Name is "GetDocument.Insider" or "dotnet-swagger";
}
