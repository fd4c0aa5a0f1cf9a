using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using RedisLocking.Repository.Tests.Projects;

namespace RedisLocking.Repository.Tests.Compatibility;

/// <summary>Provides the assemblies that an application or the tools load at run time.</summary>
internal static class ProductMetadata
{
    public static IReadOnlyList<Assembly> Assemblies { get; } =
        [.. ProjectFile.ReadAll("src").Where(project => !project.IsAnalyzer).Select(project => Assembly.Load(project.Assembly))];

    /// <summary>Returns the string literals in the code of an assembly.</summary>
    public static List<string> GetLiterals(Assembly assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly.Location));
        var metadata = file.GetMetadataReader();
        var literals = new List<string>();
        for (var handle = metadata.GetNextHandle(MetadataTokens.UserStringHandle(0)); !handle.IsNil; handle = metadata.GetNextHandle(handle))
            literals.Add(metadata.GetUserString(handle));

        return literals;
    }
}
