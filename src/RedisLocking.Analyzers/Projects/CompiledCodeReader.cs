using System.Diagnostics.CodeAnalysis;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Reads the <see cref="LibraryCode"/> of a compiled assembly.</summary>
internal static class CompiledCodeReader
{
    // The opcodes of the IL instructions "call" and "ldftn", which creates a delegate.
    private static readonly byte[] Call = [0x28];
    private static readonly byte[] LoadFunction = [0xFE, 0x06];

    /// <summary>Reads the metadata of a package's assembly. The compiler doesn't provide its IL, so the result lists no methods.</summary>
    public static LibraryCode ReadPackage(MetadataReader metadata)
    {
        var dependencies = metadata.AssemblyReferences.Select(dependency => metadata.GetString(metadata.GetAssemblyReference(dependency).Name));
        var members = metadata.MemberReferences.Select(member => metadata.GetString(metadata.GetMemberReference(member).Name));

        // The name of a generic type ends with a backtick and its number of type parameters.
        var types = metadata.TypeReferences.Select(type => metadata.GetString(metadata.GetTypeReference(type).Name).Split('`')[0]);
        HashSet<string> usedNames = [with(StringComparer.Ordinal), .. members, .. types];
        return new LibraryCode([.. dependencies], usedNames.Contains, MediatRMethods: [], LockedEndpointMethods: []);
    }

    /// <summary>Returns the path of a project's implementation, or null if the specified file isn't the reference assembly of a project.</summary>
    /// <remarks>The SDK writes the reference assembly to <c>obj/…/ref/Name.dll</c>, and the implementation to the parent folder.</remarks>
    public static string? FindImplementationPath(string assemblyPath)
    {
        var folder = Path.GetDirectoryName(assemblyPath);
        return Path.GetFileName(folder) == "ref" ? Path.Combine(Path.GetDirectoryName(folder)!, Path.GetFileName(assemblyPath)) : null;
    }

    /// <summary>Reads the implementation of another project. Returns null if it isn't available.</summary>
    [SuppressMessage("MicrosoftCodeAnalysisCorrectness", "RS1035", Justification = "The compiler receives only the reference assembly, without method bodies.")]
    public static LibraryCode? TryReadProject(string path)
    {
        try
        {
            // Another build must be able to replace the file while it's open.
            using var implementation = new PEReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return ReadProject(implementation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or BadImageFormatException or InvalidOperationException)
        {
            return null;
        }
    }

    private static LibraryCode ReadProject(PEReader assembly)
    {
        var metadata = assembly.GetMetadataReader();
        var addMediatRMethods = metadata.MemberReferences
            .Where(member => metadata.StringComparer.Equals(metadata.GetMemberReference(member).Name, "AddMediatR"))
            .Select(member => (EntityHandle)member);
        var lockedFunctions = metadata.CustomAttributes
            .Select(metadata.GetCustomAttribute)
            .Where(attribute => attribute.Parent.Kind == HandleKind.MethodDefinition && IsLocked(attribute, metadata))
            .Select(attribute => attribute.Parent);
        return ReadPackage(metadata) with
        {
            MediatRMethods = FindMethodsWithInstruction(assembly, Call, addMediatRMethods),
            LockedEndpointMethods = FindMethodsWithInstruction(assembly, LoadFunction, lockedFunctions),
        };
    }

    private static bool IsLocked(CustomAttribute attribute, MetadataReader metadata)
    {
        if (attribute.Constructor.Kind != HandleKind.MemberReference)
            return false;

        var type = metadata.GetMemberReference((MemberReferenceHandle)attribute.Constructor).Parent;
        return type.Kind == HandleKind.TypeReference
            && metadata.StringComparer.Equals(metadata.GetTypeReference((TypeReferenceHandle)type).Name, "LockedAttribute");
    }

    // An instruction consists of its opcode and the token of its operand. Searching for those bytes is enough, because other IL practically never has them.
    private static HashSet<MethodName> FindMethodsWithInstruction(PEReader assembly, byte[] opcode, IEnumerable<EntityHandle> operands)
    {
        HashSet<int> tokens = [.. operands.Select(operand => MetadataTokens.GetToken(operand))];
        if (tokens.Count == 0)
            return [];

        var metadata = assembly.GetMetadataReader();
        return
        [
            .. metadata.MethodDefinitions
                .Select(metadata.GetMethodDefinition)
                .Where(method => method.RelativeVirtualAddress != 0 && HasInstruction(assembly.GetMethodBody(method.RelativeVirtualAddress), opcode, tokens))
                .Select(method => MethodName.From(method, metadata)),
        ];
    }

    private static bool HasInstruction(MethodBodyBlock body, byte[] opcode, HashSet<int> tokens)
    {
        var il = body.GetILBytes()!;
        for (var offset = 0; offset + opcode.Length + sizeof(int) <= il.Length; offset++)
        {
            if (il.AsSpan(offset).StartsWith(opcode) && tokens.Contains(BitConverter.ToInt32(il, offset + opcode.Length)))
                return true;
        }

        return false;
    }
}
