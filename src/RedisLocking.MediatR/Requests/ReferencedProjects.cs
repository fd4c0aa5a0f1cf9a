using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace RedisLocking.Requests;

/// <summary>Loads the application's assemblies that might declare locked requests, because the runtime loads an assembly only on first use.</summary>
/// <remarks>
/// The references are read from the files, so that no unrelated assembly is loaded. Assemblies in a single-file bundle aren't found.
/// </remarks>
internal static class ReferencedProjects
{
    private static readonly Lazy<Assembly[]> Assemblies = new(static () => [.. GetApplicationFiles().Select(LoadIfCandidate).OfType<Assembly>()]);

    public static void Load() => _ = Assemblies.Value;

    private static IEnumerable<string> GetApplicationFiles()
    {
        var paths = AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "";
        return paths.Split(Path.PathSeparator).Where(static path => path.StartsWith(AppContext.BaseDirectory, StringComparison.OrdinalIgnoreCase));
    }

    private static Assembly? LoadIfCandidate(string path)
    {
        try
        {
            using var file = new PEReader(File.OpenRead(path));
            if (!file.HasMetadata)
                return null;

            var metadata = file.GetMetadataReader();
            var references = metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name)).ToList();
            var isCandidate = references.Contains("RedisLocking.Abstractions") && references.Exists(static name => name is "MediatR" or "MediatR.Contracts");
            return isCandidate ? Assembly.Load(metadata.GetAssemblyDefinition().GetAssemblyName()) : null;
        }
        catch (Exception failure) when (failure is IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            // The application can't load this file either, so it can't send its requests.
            return null;
        }
    }
}
