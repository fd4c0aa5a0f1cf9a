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
    public static Project WithLibrary(this Project project, LibraryForm form, string source)
    {
        var library = CSharpCompilation.Create(
            "Library",
            [CSharpSyntaxTree.ParseText($"using Microsoft.Extensions.DependencyInjection; using RedisLocking; {source}")],
            project.MetadataReferences,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        using var image = new MemoryStream();
        var isFullAssembly = form is not LibraryForm.ReferenceAssembly;
        var result = library.Emit(image, options: new EmitOptions(metadataOnly: !isFullAssembly, includePrivateMembers: isFullAssembly));
        result.Success.ShouldBeTrue();

        MetadataReference reference = form is LibraryForm.Source ? library.ToMetadataReference() : MetadataReference.CreateFromImage(image.ToArray());
        return project.AddMetadataReference(reference);
    }
}
