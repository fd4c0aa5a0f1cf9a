using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Represents a referenced assembly that might use RedisLocking but isn't one of its packages.</summary>
internal sealed class Library
{
    private static readonly HashSet<string> Packages = new(StringComparer.Ordinal)
    {
        "RedisLocking", "RedisLocking.Abstractions", "RedisLocking.AspNetCore", "RedisLocking.Core", "RedisLocking.DistributedLock",
        "RedisLocking.EntityFrameworkCore", "RedisLocking.Fencing", "RedisLocking.Hosting", "RedisLocking.InMemory", "RedisLocking.MediatR",
        "RedisLocking.MongoDB", "RedisLocking.Optimistic", "RedisLocking.RedLock", "RedisLocking.Testing",
    };

    private readonly Func<string, bool> _names;

    private Library(IAssemblySymbol assembly, MetadataReference reference)
    {
        Assembly = assembly;

        // In an IDE, a project reference provides the other project's source code. In a build, it provides only metadata.
        if (reference is CompilationReference project)
        {
            var source = new SourceNames(project.Compilation);
            _names = type => UsesPackages(assembly) && source.Has(type);
        }
        else
        {
            _names = new HashSet<string>(TypesNamedBy(assembly), StringComparer.Ordinal).Contains;
        }
    }

    public IAssemblySymbol Assembly { get; }

    public static IEnumerable<Library> Of(Compilation compilation)
    {
        foreach (var reference in compilation.References)
        {
            if (compilation.GetAssemblyOrModuleSymbol(reference) is IAssemblySymbol assembly
                && !Packages.Contains(assembly.Name)
                && (reference is CompilationReference || UsesPackages(assembly) || HidesItsCode(assembly)))
            {
                yield return new Library(assembly, reference);
            }
        }
    }

    /// <summary>Determines whether the assembly is known to use any of the specified types in the <c>RedisLocking</c> namespace.</summary>
    public bool Names(params string[] types) => types.Any(_names);

    private static bool UsesPackages(IAssemblySymbol assembly) =>
        assembly.Modules.SelectMany(module => module.ReferencedAssemblies).Any(referenced => Packages.Contains(referenced.Name));

    // A build passes other projects as reference assemblies. They have no method bodies, and omit the references that only bodies need.
    private static bool HidesItsCode(IAssemblySymbol assembly) =>
        assembly.Name.Split('.')[0] is not ("System" or "Microsoft" or "mscorlib" or "netstandard" or "WindowsBase")
        && assembly.HasAttribute("System.Runtime.CompilerServices.ReferenceAssemblyAttribute");

    private static IEnumerable<string> TypesNamedBy(IAssemblySymbol assembly) =>
        from module in assembly.GetMetadata()?.GetModules() ?? []
        let metadata = module.GetMetadataReader()
        from type in metadata.TypeReferences.Select(metadata.GetTypeReference)
        where metadata.StringComparer.Equals(type.Namespace, "RedisLocking")
        select metadata.GetString(type.Name);
}
