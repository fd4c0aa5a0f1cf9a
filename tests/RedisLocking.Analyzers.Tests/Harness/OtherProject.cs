using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Emit;

namespace RedisLocking.Analyzers.Tests.Harness;

/// <summary>Specifies how a referenced library is passed to the compiler.</summary>
public enum LibraryForm
{
    /// <summary>A project reference in an IDE.</summary>
    Source,

    /// <summary>A project reference in a command-line build.</summary>
    ReferenceAssembly,

    Package,
}

/// <summary>Adds a referenced library to the project that a test analyzes.</summary>
internal static class OtherProject
{
    public static Project WithLibrary(this Project project, LibraryForm form, string source, string name = "Library")
    {
        var library = Compile(project, name, source);
        var image = Emit(library, isFullAssembly: form is not LibraryForm.ReferenceAssembly);
        return project.AddMetadataReference(form is LibraryForm.Source ? library.ToMetadataReference() : MetadataReference.CreateFromImage(image));
    }

    /// <summary>Writes a library's implementation and reference assembly to a folder as the SDK does, and references the latter.</summary>
    public static Project WithBuiltProject(this Project project, DirectoryInfo folder, string name, string source)
    {
        var library = Compile(project, name, source);
        File.WriteAllBytes(Path.Combine(folder.FullName, $"{name}.dll"), Emit(library, isFullAssembly: true));
        var referencePath = Path.Combine(folder.CreateSubdirectory("ref").FullName, $"{name}.dll");
        return project.AddMetadataReference(MetadataReference.CreateFromImage(Emit(library, isFullAssembly: false), filePath: referencePath));
    }

    /// <summary>Replaces the last reference with an assembly at the same path that has no <c>ReferenceAssemblyAttribute</c>, as for an F# project.</summary>
    public static Project WithUnmarkedReferenceAssembly(this Project project, string name, string source)
    {
        var marked = (PortableExecutableReference)project.MetadataReferences[^1];
        var withoutMarked = project.RemoveMetadataReference(marked);
        var image = Emit(Compile(withoutMarked, name, source), isFullAssembly: true);
        return withoutMarked.AddMetadataReference(MetadataReference.CreateFromImage(image, filePath: marked.FilePath));
    }

    private static CSharpCompilation Compile(Project project, string name, string source) => CSharpCompilation.Create(
        name,
        [CSharpSyntaxTree.ParseText($"using Microsoft.Extensions.DependencyInjection; using RedisLocking; {source}")],
        project.MetadataReferences,
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));

    private static byte[] Emit(CSharpCompilation library, bool isFullAssembly)
    {
        using var image = new MemoryStream();
        var result = library.Emit(image, options: new EmitOptions(metadataOnly: !isFullAssembly, includePrivateMembers: isFullAssembly));
        result.Success.ShouldBeTrue(string.Join('\n', result.Diagnostics));
        return image.ToArray();
    }
}
