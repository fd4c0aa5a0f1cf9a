using System.Runtime.CompilerServices;
using RedisLocking.Unions;

namespace RedisLocking.Abstractions.Tests.Unions;

[Tier.Unit]
public sealed class UnionTypesTests
{
    [Theory]
    [InlineData(typeof(Id), new[] { typeof(int), typeof(string) })]
    [InlineData(typeof(Id?), new[] { typeof(int), typeof(string) })]
    [InlineData(typeof(Nested), new[] { typeof(int), typeof(string), typeof(Guid) })]
    [InlineData(typeof(Recursive), new[] { typeof(int) })]
    [InlineData(typeof(Handwritten), new[] { typeof(int), typeof(Guid) })]
    [InlineData(typeof(Provided<string>), new[] { typeof(string), typeof(int) })]
    [InlineData(typeof(string), new[] { typeof(string) })]
    [InlineData(typeof(WithoutAttribute), new[] { typeof(WithoutAttribute) })]
    public void Cases_of_a_type_include_the_cases_of_nested_unions(Type type, Type[] cases) => UnionTypes.GetCases(type).ShouldBe(cases, ignoreOrder: true);

    [Fact]
    public void Union_is_unwrapped_to_its_innermost_case()
    {
        UnionTypes.Unwrap(new Nested(new Id("a"))).ShouldBe("a");
        UnionTypes.Unwrap(new Handwritten(7)).ShouldBe(7);
        UnionTypes.Unwrap(Provided<string>.IUnionMembers.Create("a")).ShouldBe("a");
    }

    [Fact]
    public void Union_without_a_case_is_unwrapped_to_null()
    {
        UnionTypes.Unwrap(default(Id)).ShouldBeNull();
        UnionTypes.Unwrap(new Nested(default(Id))).ShouldBeNull();
    }

    [Fact]
    public void Value_that_is_not_a_union_or_is_its_own_case_is_returned_unchanged()
    {
        object[] values = ["a", new WithoutAttribute(7), new Shape.Circle()];

        values.ShouldAllBe(value => ReferenceEquals(UnionTypes.Unwrap(value, null), value));
    }

    [Fact]
    public void Selected_union_is_not_replaced_with_its_case()
    {
        UnionTypes.GetCases(typeof(Nested), stopAt: type => type == typeof(Id)).ShouldBe([typeof(Id), typeof(Guid), typeof(int)], ignoreOrder: true);
        UnionTypes.Unwrap(new Nested(new Id("a")), stopAt: type => type == typeof(Id)).ShouldBeOfType<Id>();
    }

    private union Id(int, string);

    private union Nested(Id, Guid?, int);

    private union Recursive(int, Recursive);

    private sealed record WithoutAttribute(object Value) : IUnion;

    [Union]
    private sealed class Handwritten
    {
        public Handwritten(int value) => Value = value;

        public Handwritten(in Guid value) => Value = value;

        public object Value { get; }
    }

    [Union]
    private sealed class Provided<T>(object? content) : Provided<T>.IUnionMembers
    {
        public interface IUnionMembers
        {
            object? Value { get; }

            static Provided<T> Create(T value) => new(value);

            static Provided<T> Create(int value) => new(value);
        }

        object? IUnionMembers.Value => content;
    }

    [Union]
    private abstract class Shape : Shape.IUnionMembers
    {
        public interface IUnionMembers
        {
            object Value { get; }

            static Shape Create(Circle value) => value;
        }

        public object Value => this;

        public sealed class Circle : Shape;
    }
}
