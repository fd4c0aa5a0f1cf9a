using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.Core.Optimistic;

/// <summary>Creates the JSON options of the stores. The defaults are the same as in ASP.NET Core.</summary>
internal static class JsonSettings
{
    public static JsonSerializerOptions CreateDefault() => new(JsonSerializerDefaults.Web)
    {
        TypeInfoResolver = JsonSerializer.IsReflectionEnabledByDefault ? CreateReflectionResolver() : JsonTypeInfoResolver.Combine(),
    };

    /// <summary>Returns a read-only copy of the options.</summary>
    public static JsonSerializerOptions CreateReadOnlyCopy(JsonSerializerOptions options)
    {
        var frozen = new JsonSerializerOptions(options);
        frozen.MakeReadOnly();
        return frozen;
    }

    // Reflection is off in trimmed applications. They must add a source-generated context.
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Used only if IsReflectionEnabledByDefault is true.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Used only if IsReflectionEnabledByDefault is true.")]
    private static DefaultJsonTypeInfoResolver CreateReflectionResolver() => new();
}
