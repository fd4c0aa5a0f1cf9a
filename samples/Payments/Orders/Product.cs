namespace Payments.Orders;

public sealed class Product
{
    public int Id { get; init; }
    public decimal Price { get; set; }

    /// <summary>Gets the number of items that are neither sold nor reserved.</summary>
    public int Stock { get; init; }
}
