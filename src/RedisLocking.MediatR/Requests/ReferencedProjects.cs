using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace RedisLocking.Requests;

/// <summary>Inspects the application's assemblies that use MediatR, including those that the runtime hasn't loaded yet.</summary>
/// <remarks>
/// The references are read from the files, so that no unrelated assembly is loaded. Assemblies in a single-file bundle aren't found.
/// </remarks>
internal sealed class ReferencedProjects
{
    private static readonly Lazy<ReferencedProjects> Instance = new(static () => new ReferencedProjects());

    private readonly HashSet<string> _requestsWithBehaviorClass = new(StringComparer.Ordinal);
    private readonly HashSet<string> _conditionallyRegisteredRequests = new(StringComparer.Ordinal);

    private ReferencedProjects()
    {
        foreach (var path in GetApplicationFiles())
            Inspect(path);
    }

    /// <summary>Inspects the assemblies once, and loads those that might declare locked requests.</summary>
    public static ReferencedProjects Load() => Instance.Value;

    /// <summary>Determines whether the request has a dedicated behavior class that is registered with a generic <c>TryAdd</c> method.</summary>
    public bool HasConditionalBehavior(Type request) =>
        _requestsWithBehaviorClass.Contains(request.FullName!) && _conditionallyRegisteredRequests.Contains(request.FullName!);

    private static IEnumerable<string> GetApplicationFiles()
    {
        var paths = AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "";
        return paths.Split(Path.PathSeparator).Where(static path => path.StartsWith(AppContext.BaseDirectory, StringComparison.OrdinalIgnoreCase));
    }

    private void Inspect(string path)
    {
        try
        {
            using var file = new PEReader(File.OpenRead(path));
            if (!file.HasMetadata)
                return;

            var metadata = file.GetMetadataReader();
            var references = metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name)).ToList();
            if (!references.Exists(static name => name is "MediatR" or "MediatR.Contracts"))
                return;
            if (references.Contains("RedisLocking.Abstractions"))
                Assembly.Load(metadata.GetAssemblyDefinition().GetAssemblyName());

            var behaviors = new BehaviorMetadata(metadata);
            _requestsWithBehaviorClass.UnionWith(behaviors.GetRequestsWithBehaviorClass());
            _conditionallyRegisteredRequests.UnionWith(behaviors.GetConditionallyRegisteredRequests());
        }
        catch (Exception failure) when (failure is IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            // The application can't load this file either, so it can't send its requests.
        }
    }
}
