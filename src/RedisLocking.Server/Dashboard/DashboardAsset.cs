using System.Collections.Frozen;
using System.Security.Cryptography;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.Server.Dashboard;

/// <summary>Represents a file of the dashboard. The files are embedded in the assembly, so they don't depend on the working directory.</summary>
/// <param name="Name">The file's name.</param>
/// <param name="ContentType">The content type.</param>
/// <param name="Content">The bytes.</param>
/// <param name="Tag">The entity tag, which changes with the content.</param>
internal sealed record DashboardAsset(string Name, string ContentType, ReadOnlyMemory<byte> Content, EntityTagHeaderValue Tag)
{
    private const string Prefix = "dashboard/"; // Must match the LogicalName in the project file.

    private const int TagSizeInBytes = 16;

    private static readonly FrozenDictionary<string, string> ContentTypes = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        [".html"] = "text/html; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".svg"] = "image/svg+xml",
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Reads all files.</summary>
    public static IReadOnlyList<DashboardAsset> ReadAll() =>
    [
        .. typeof(DashboardAsset).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(Prefix, StringComparison.Ordinal))
            .Select(Read),
    ];

    private static DashboardAsset Read(string resource)
    {
        using var stream = typeof(DashboardAsset).Assembly.GetManifestResourceStream(resource)!;
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        var hash = Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, TagSizeInBytes));
        var tag = new EntityTagHeaderValue($"\"{hash}\"");
        return new DashboardAsset(resource[Prefix.Length..], ContentTypes[Path.GetExtension(resource)], content, tag);
    }
}
