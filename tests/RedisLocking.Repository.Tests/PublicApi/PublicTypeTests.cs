using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RedisLocking.Repository.Tests.PublicApi;

/// <summary>
/// Verifies that public classes are sealed or static, so that they can change without breaking derived types. An exception class is exempt if it's
/// abstract or the base of another exception in its assembly.
/// </summary>
[Tier.Unit]
public sealed class PublicTypeTests
{
    public static TheoryData<string> Assemblies => ProductAssembly.Names;

    [Theory]
    [MemberData(nameof(Assemblies))]
    public void Public_classes_are_sealed_or_static(string assembly)
    {
        var types = ProductAssembly.GetPublicTypes(assembly).ToList();
        var exceptionBases = types.Where(IsException).Select(type => type.BaseType!.ToDisplayString());

        types.Where(IsOpen).Select(type => type.ToDisplayString()).Except(exceptionBases).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("public class Open;", true)]
    [InlineData("public abstract class Base;", true)]
    [InlineData("public class OpenException : System.Exception;", true)]
    [InlineData("public abstract class BaseException : System.Exception;", false)]
    [InlineData("public sealed class Closed;", false)]
    [InlineData("public static class Functions;", false)]
    [InlineData("public interface IThing;", false)]
    [InlineData("public readonly struct Value;", false)]
    [InlineData("class Inside;", false)]
    public void Only_inheritable_public_classes_are_reported_as_open(string declaration, bool open)
    {
        var compilation = CSharpCompilation.Create(
            "MadeUp", [CSharpSyntaxTree.ParseText(declaration)], RuntimeReferences.ByName.Values);

        ProductAssembly.GetPublicTypes(compilation.Assembly).Any(IsOpen).ShouldBe(open);
    }

    private static bool IsOpen(INamedTypeSymbol type) =>
        type is { TypeKind: TypeKind.Class, IsSealed: false, IsStatic: false } && !(type.IsAbstract && IsException(type));

    private static bool IsException(INamedTypeSymbol type)
    {
        for (var parent = type.BaseType; parent is not null; parent = parent.BaseType)
        {
            if (parent is { Name: nameof(Exception), ContainingNamespace.Name: nameof(System) })
                return true;
        }
        return false;
    }
}
