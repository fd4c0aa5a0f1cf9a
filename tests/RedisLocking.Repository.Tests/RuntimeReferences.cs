using Microsoft.CodeAnalysis;

namespace RedisLocking.Repository.Tests;

/// <summary>Provides compiler references for the framework, package, and product assemblies that this process can load.</summary>
internal static class RuntimeReferences
{
    public static IReadOnlyDictionary<string, MetadataReference> ByName { get; } =
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .GroupBy(path => Path.GetFileNameWithoutExtension(path)!, StringComparer.OrdinalIgnoreCase)
        .ToDictionary(
            files => files.Key,
            MetadataReference (files) => MetadataReference.CreateFromFile(files.First()),
            StringComparer.OrdinalIgnoreCase);
}
